kept: Client certificates
requests:
- {situation: egress-mutual-sni-policy, request: 1, isthmus: {mtls: null}} # web http://x.ext.test/; Istio: True
- {situation: header-variables, request: 1, isthmus: {request.x-forwarded-client-cert: 'Hash=SHA256;Cert=PEM;Subject="CN=partner";DNS=partner.test,By=spiffe://cluster.local/ns/shop/sa/api;Hash=SHA256;Subject="";URI=spiffe://cluster.local/ns/istio-system/sa/istio-ingressgateway-service-account'}} # out2 https://a.site.test/; Istio: Hash=SHA256;Cert=PEM;Subject="CN=partner";URI=;DNS=partner.test,By=spiffe://cluster.local/ns/shop/sa/api;Hash=SHA256;Subject="";URI=spiffe://cluster.local/ns/istio-system/sa/istio-ingressgateway-service-account
- {situation: egress-mutual, request: 1, isthmus: {mtls: null}} # web http://x.ext.test/; Istio: True
