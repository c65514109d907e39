# CUSTOM policies with an envoyExtAuthzHttp provider.

- name: an HTTP authorizer with default settings
  provider: {envoyExtAuthzHttp: {service: http-authorizer.test}}
  policies: &always [{action: CUSTOM, rules: [{}]}]
  requests:
    - name: allowed
      path: '/a/../b?c=%20'
      headers: ['authorization: Basic YTpi', 'cookie: a=1', 'x-other: 1']
      authorizer: {headers: ['x-user: ann', 'set-cookie: a=2'], body: ignored}
      status: 200
    - {name: a body, method: POST, body: text, headers: ['content-type: text/plain'], status: 200}
    - {name: HEAD, method: HEAD, status: 200}
    - name: redirected
      authorizer: &login
        status: 302
        headers: ['location: /login', 'set-cookie: state=1', 'set-cookie: nonce=2', 'x-why: session', 'content-type: text/html']
        body: <a>Log in</a>
      status: 302
    - {name: denied with a text, authorizer: {status: 403, body: 'no'}, status: 403}
    - {name: denied without a body, authorizer: &challenge {status: 401, headers: ['www-authenticate: Basic', 'content-type: text/html']}, status: 401}
    - {name: only 200 allows, authorizer: {status: 202}, status: 202}
    - {name: a failure, authorizer: {status: 503, body: down, headers: ['x-why: down']}, status: 403}
    - name: a gRPC client
      method: POST
      http2: true
      headers: ['content-type: application/grpc']
      authorizer: {status: 401, body: 'no', headers: ['x-why: session']}
      status: 200

- name: headers of an HTTP authorizer
  provider:
    envoyExtAuthzHttp:
      service: http-authorizer.test
      pathPrefix: /check
      includeRequestHeadersInCheck: [Cookie, x-in-*, '*-id', x-forwarded-for, x-forwarded-proto]
      headersToUpstreamOnAllow: [Authorization, cookie, x-auth-*, '*-role']
      headersToDownstreamOnAllow: [set-cookie, x-down-*, cache-control]
      headersToDownstreamOnDeny: [set-cookie, '*-why']
  policies: *always
  requests:
    - {name: chosen headers, path: '/a?b', headers: ['x-in-a: 1', 'x-in-a: 2', 'x-user-id: 7', 'x-out: 1'], status: 200}
    - {name: cookies over HTTP/2, http2: true, headers: ['cookie: a=1', 'cookie: b=2'], status: 200}
    - name: two cookie headers over HTTP/1.1
      headers: ['cookie: a=1', 'cookie: b=2']
      status: 200
      differs:
        Repeated headers:
          authorizer.header.cookie: ['a=1,b=2', a=1; b=2]
          application.header.cookie: [a=1 | b=2, a=1; b=2]
    - name: headers for the application
      headers: ['authorization: Basic YTpi', 'x-auth-user: root', 'x-auth-kept: 1', 'cookie: a=1']
      authorizer: {headers: ['authorization: Bearer a', 'x-auth-user: ann', 'x-team-role: a', 'cookie: b=2', 'x-secret: 1']}
      status: 200
    - name: a repeated header for the application
      headers: ['x-auth-group: root']
      authorizer: {headers: ['x-auth-group: a', 'x-auth-group: b']}
      status: 200
      differs: {Headers that Envoy drops: {application.header.x-auth-group: [b, a | b]}}
    - {name: an empty header for the application, headers: ['x-auth-user: root'], authorizer: {headers: ['x-auth-user:']}, status: 200}
    - name: headers to remove
      headers: ['x-a: 1', 'x-b: 1', 'x-kept: 1', 'cookie: a=1']
      authorizer:
        headers: ['x-auth-user: ann', 'x-envoy-auth-headers-to-remove: X-A , cookie,,host,:path', 'x-envoy-auth-headers-to-remove: x-b,x-auth-user']
      status: 200
    - name: headers for the client
      authorizer: {headers: ['set-cookie: session_0=a', 'set-cookie: session_1=b', 'x-down-a: 1', 'x-down-a: 2', 'x-secret: 1']}
      application: {headers: ['set-cookie: cart=7', 'set-cookie: theme=dark', 'x-down-a: 0']}
      status: 200
    - name: a header for the client that the application also sets
      authorizer: {headers: ['cache-control: no-store']}
      application: {headers: ['cache-control: max-age=60']}
      status: 200
      differs: {Repeated headers: {client.header.cache-control: ['max-age=60,no-store', max-age=60 | no-store]}}
    - name: headers for the client of a WebSocket
      headers: ['connection: upgrade', 'upgrade: websocket']
      authorizer: {headers: ['set-cookie: session=a']}
      application: {status: 403}
      status: 403
      differs: {Headers that the proxy adds: {application.header.x-envoy-attempt-count: ['1', null]}}
    - name: redirected
      authorizer: *login
      status: 302
      differs: {Headers that Envoy drops: {client.header.content-type: [text/plain, text/html]}}
    - {name: challenged, authorizer: *challenge, status: 401}

- name: the older field for included headers
  provider: {envoyExtAuthzHttp: {service: http-authorizer.test, includeHeadersInCheck: [x-old]}}
  policies: *always
  requests: &included
    - {name: a request, headers: ['x-old: 1', 'x-new: 1'], status: 200}

- name: both fields for included headers
  provider:
    envoyExtAuthzHttp: {service: http-authorizer.test, includeHeadersInCheck: [x-old], includeRequestHeadersInCheck: [x-new]}
  policies: *always
  requests: *included

- name: additional headers of an HTTP authorizer
  provider:
    envoyExtAuthzHttp:
      service: http-authorizer.test
      includeRequestHeadersInCheck: [x-fixed, x-missing]
      includeAdditionalHeadersInCheck:
        X-Fixed: 100%% fixed
        x-url: '%REQ(x-forwarded-proto)%://%REQ(:authority)%%REQ(:path)%'
        x-line: '%REQ(:METHOD)% %REQ(:SCHEME)% %REQ(Host)% %PROTOCOL%'
        x-copy: '%REQ(x-text)%'
        x-missing: '%REQ(x-none)%'
        x-partly-missing: <%REQ(x-none)%>
        x-fallback: '%REQ(X-ENVOY-ORIGINAL-PATH?:PATH)%'
        x-short: '%REQ(:authority):3%'
        x-cookie: '%REQUEST_HEADER(cookie)%'
        x-path: '%PATH% %PATH(NQ)% %PATH(WQ:PATH)% %PATH(NQ:ORIG_OR_PATH)%'
        x-parameter: <%QUERY_PARAM(next)%>
        x-client: '%DOWNSTREAM_REMOTE_ADDRESS_WITHOUT_PORT% %DOWNSTREAM_DIRECT_REMOTE_ADDRESS_WITHOUT_PORT%'
        x-zone: '%START_TIME(%z)%'
        x-environment: '%ENVIRONMENT(PATH):1% %ENVIRONMENT(NOT_SET)%'
        x-hostname: '%HOSTNAME%'
        x-sni: <%REQUESTED_SERVER_NAME%>
        x-certificate: <%DOWNSTREAM_PEER_SUBJECT%> <%DOWNSTREAM_PEER_ISSUER%> <%DOWNSTREAM_PEER_DNS_SAN%> <%DOWNSTREAM_PEER_URI_SAN%>
        x-fingerprint: <%DOWNSTREAM_PEER_FINGERPRINT_256%> <%DOWNSTREAM_PEER_SERIAL%>
        x-pem: <%DOWNSTREAM_PEER_CERT%>
  policies: *always
  requests:
    - {name: a request, path: '/orders?id=1&next=%2Fa+b', headers: ['x-text: abcdef', 'x-fixed: forged'], status: 200}
    - name: a forged header in place of an empty one
      headers: ['x-missing: forged']
      status: 200
      differs: {Additional headers without a value: {authorizer.header.x-missing: [forged, null]}}
    - {name: operators in the request stay text, path: '/a?%REQ(cookie)%', headers: ['x-text: %REQ(cookie)%', 'cookie: a=1'], status: 200}
    - {name: repeated headers, http2: true, headers: ['x-text: a', 'x-text: b', 'cookie: a=1', 'cookie: b=2'], status: 200}
    - {name: a line break in a parameter, path: '/a?next=a%0D%0Ax-user:%20root', status: 403}
    - {name: text that is not ASCII, headers: ['x-text: Zoë'], status: 200}
    - {name: a client certificate, tls: true, status: 200}

- name: an HTTP authorizer behind a load balancer that terminates TLS
  numTrustedProxies: 1
  provider:
    envoyExtAuthzHttp:
      service: http-authorizer.test
      includeAdditionalHeadersInCheck: {x-client: '%REQ(:scheme)% %DOWNSTREAM_REMOTE_ADDRESS%'}
  policies: *always
  requests:
    - {name: a request, headers: ['x-forwarded-proto: https', 'x-forwarded-for: 192.0.2.7'], status: 200}

- name: the port of a gateway
  provider:
    envoyExtAuthzHttp: {service: http-authorizer.test, includeAdditionalHeadersInCheck: {x-port: '%DOWNSTREAM_LOCAL_PORT%'}}
  policies: *always
  requests:
    - {name: a request, status: 200, differs: {Port of a gateway in a check: {authorizer.header.x-port: ['8080', '80']}}}

- name: bodies at an HTTP authorizer
  provider: {envoyExtAuthzHttp: {service: http-authorizer.test, includeRequestBodyInCheck: {maxRequestBytes: 8}}}
  policies: *always
  requests:
    - {name: no body, status: 200}
    - name: a short body
      method: POST
      body: abc
      headers: &text ['content-type: text/plain']
      status: 200
      differs: {More data in a check: {authorizer.header.content-type: [null, text/plain]}}
    - {name: a long body, method: POST, body: abcdefghijkl, headers: *text, status: 413}

- name: partial bodies at an HTTP authorizer
  provider:
    envoyExtAuthzHttp:
      service: http-authorizer.test
      includeRequestHeadersInCheck: [content-type]
      includeRequestBodyInCheck: {maxRequestBytes: 8, allowPartialMessage: true, packAsBytes: true}
  policies: *always
  requests:
    - {name: a short body, method: POST, body: abc, headers: *text, status: 200}
    - {name: a long body, method: POST, body: abcdefghijkl, headers: *text, status: 200}

- name: an HTTP authorizer that does not respond
  provider: {envoyExtAuthzHttp: {service: silent.test, timeout: 0.1s, statusOnError: '503'}}
  policies: *always
  requests:
    - {name: a request, status: 503}

- name: an HTTP authorizer that is down
  provider: {envoyExtAuthzHttp: {service: closed-http.test}}
  policies: *always
  requests:
    - {name: a request, status: 403}

- name: an HTTP authorizer that may fail
  provider: {envoyExtAuthzHttp: {service: http-authorizer.test, failOpen: true, headersToUpstreamOnAllow: [x-user]}}
  policies: *always
  requests:
    - {name: a failure, authorizer: {status: 500, headers: ['x-user: ann']}, status: 200}
    - {name: a denial, authorizer: {status: 403}, status: 403}

- name: routes after an HTTP authorizer
  provider: {envoyExtAuthzHttp: {service: http-authorizer.test, headersToUpstreamOnAllow: [x-team], clearRouteCache: true}}
  policies: *always
  http: &teams
    - match: [{headers: {x-team: {exact: red}}}]
      route: [{destination: {host: other.test}}]
    - route: [{destination: {host: app.test}}]
  requests:
    - {name: the authorizer sets the header, authorizer: {headers: ['x-team: red']}, status: 200}

- name: routes without clearRouteCache
  provider: {envoyExtAuthzHttp: {service: http-authorizer.test, headersToUpstreamOnAllow: [x-team]}}
  policies: *always
  http: *teams
  requests:
    - name: the authorizer sets the header
      authorizer: {headers: ['x-team: red']}
      status: 200
      differs: {Routes after an authorizer: {application.service: [app, other]}}
