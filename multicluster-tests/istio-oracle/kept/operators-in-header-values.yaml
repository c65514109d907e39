kept: Operators in header values
requests:
- {situation: header-variables, request: 1, isthmus: {request.x-v15: "%RESPONSE_FLAGS%"}} # out2 https://a.site.test/; Istio: -
- {situation: header-variables, request: 1, isthmus: {request.x-v7: "%UPSTREAM_CLUSTER%"}} # out2 https://a.site.test/; Istio: outbound|80||one.shop.svc.cluster.local;
- {situation: header-variables, request: 1, isthmus: {request.x-v8: "%DOWNSTREAM_TLS_VERSION%"}} # out2 https://a.site.test/; Istio: TLSv1.3
- {situation: header-variables, request: 1, isthmus: {request.x-v6: "%UPSTREAM_REMOTE_ADDRESS%"}} # out2 https://a.site.test/; Istio: omitted
