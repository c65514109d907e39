# What a rule does with a request besides forwarding it.

- name: redirects
  http:
    - {match: [{uri: {prefix: /path}}], redirect: {uri: /new}}
    - {match: [{uri: {prefix: /query}}], redirect: {uri: '/new?b=2', redirectCode: 302}}
    - {match: [{uri: {prefix: /host}}], redirect: {authority: else.test, redirectCode: 303}}
    - {match: [{uri: {prefix: /scheme}}], redirect: {scheme: https, redirectCode: 307}}
    - redirect: {port: 81, redirectCode: 308}
      headers: &edits {response: {set: {x-set: a}, add: {x-added: b}, remove: [x-removed]}}
  requests:
    - {name: a path, path: '/path/a?a=1', connection: all, status: 301}
    - {name: a path with a query, path: '/query?a=1', status: 302}
    - {name: a host, path: '/host?a=1', headers: ['host: shop.test:8080'], status: 303}
    - {name: a scheme, path: /scheme, http2: true, status: 307}
    - {name: a scheme and its default port, path: /scheme, headers: ['host: shop.test:80'], status: 307}
    - {name: a scheme and another port, path: /scheme, headers: ['host: shop.test:8080'], status: 307}
    - {name: a port, tls: true, headers: ['host: shop.test:8443'], status: 308}
    - {name: gRPC, grpc: true, body: null, status: 200}

- name: rewrites
  http:
    - {match: [{uri: {prefix: /api}}, {uri: {exact: /exact}}], rewrite: {uri: /}, route: &app [{destination: {host: app.test}}]}
    - {match: [{uri: {prefix: /host}}], rewrite: {authority: else.test}, route: *app}
    - {match: [{uri: {prefix: /regex}}], rewrite: {uriRegexRewrite: {match: '/v(\d)', rewrite: '/\1'}}, route: *app}
    - match: [{uri: {prefix: /headers}}]
      headers: {request: {set: {x-set: a}, add: {x-added: b}, remove: [x-removed]}, response: {set: {x-set: a}, add: {x-added: b}, remove: [x-removed]}}
      route: *app
  requests:
    - {name: a prefix, path: '/api?b=1', connection: all, status: 200}
    - {name: a slash after the prefix, path: /api/a, status: 200}
    - {name: a part of a segment, path: /apis, http2: true, status: 200}
    - {name: a whole path, path: '/exact?b=1', status: 200}
    - {name: a host, path: /host, status: 200}
    - {name: every match of an expression, path: '/regex/v1/v2?a=/v3', status: 200}
    - {name: an expression without a match, path: /regex, status: 200}
    - {name: headers, path: /headers, headers: &all ['x-set: 1', 'x-added: 2', 'x-removed: 3'], application: {headers: *all}, status: 200}
    - {name: no route, connection: all, status: 404}

- name: direct responses
  http:
    - {match: [{uri: {prefix: /empty}}], directResponse: {status: 204}}
    - match: [{uri: {prefix: /json}}]
      directResponse: {status: 200, body: {bytes: e30=}}
      headers: {response: {set: {content-type: application/json}}}
    - {directResponse: {status: 503, body: {string: closed}}, headers: *edits}
  policies: [{action: DENY, rules: [{to: [{operation: {paths: [/denied]}}]}]}]
  requests:
    - {name: a text, connection: all, status: 503}
    - {name: HEAD, method: HEAD, status: 503}
    - {name: HEAD over HTTP/2, method: HEAD, http2: true, status: 503}
    - {name: no body, path: /empty, status: 204}
    - {name: a content type, path: /json, http2: true, status: 200}
    - {name: gRPC, grpc: true, body: null, status: 200}
    - {name: a denial, path: /denied, connection: all, status: 403}

- name: faults
  http:
    - {match: [{uri: {prefix: /delay}}], fault: {delay: &delay {fixedDelay: 0.05s, percentage: &always {value: 100}}}, route: *app}
    - {match: [{uri: {prefix: /never}}], fault: {abort: {httpStatus: 500, percentage: {value: 0}}}, route: *app}
    - {match: [{uri: {prefix: /grpc}}], fault: {abort: {grpcStatus: NOT_FOUND, percentage: *always}}, route: *app}
    - {fault: {delay: *delay, abort: &abort {httpStatus: 503, percentage: *always}}, headers: *edits, route: *app}
  requests:
    - {name: a delay, path: /delay, connection: all, status: 200}
    - {name: an abort, connection: all, status: 503}
    - {name: a share of zero, path: /never, status: 200}
    - {name: an HTTP status for gRPC, grpc: true, body: null, status: 200}
    - {name: a gRPC status, path: /grpc, grpc: true, body: null, status: 200}
    - {name: a gRPC status for HTTP, path: /grpc, status: 404, differs: {gRPC faults for other clients: {client.status: ['200', '404']}}}

- name: CORS
  http:
    - match: [{uri: {prefix: /any}}]
      corsPolicy: {allowOrigins: [{exact: '*'}], allowMethods: ['*'], allowHeaders: ['*']}
      route: *app
    - match: [{uri: {prefix: /exposed}}]
      corsPolicy: {allowOrigins: [{exact: 'https://a.test'}], exposeHeaders: ['*'], allowCredentials: true}
      route: *app
    - match: [{uri: {prefix: /ignore}}]
      corsPolicy: &simple {allowOrigins: [{prefix: 'https://a.'}], unmatchedPreflights: IGNORE}
      route: *app
    - {match: [{uri: {prefix: /fault}}], corsPolicy: *simple, fault: {abort: *abort}, route: *app}
    - {match: [{uri: {prefix: /direct}}], corsPolicy: *simple, directResponse: {status: 202}}
    - {match: [{uri: {prefix: /closed}}], corsPolicy: *simple, headers: *edits, route: [{destination: {host: closed-http.test}}]}
    - corsPolicy:
        allowOrigins: [{exact: 'https://a.test'}]
        allowMethods: [GET, PUT]
        allowHeaders: [x-a, x-b]
        exposeHeaders: [x-c]
        maxAge: 60s
        allowCredentials: true
      headers: *edits
      route: *app
  requests:
    - name: a preflight
      method: OPTIONS
      headers: &preflight ['origin: https://a.test', 'access-control-request-method: PUT', 'access-control-request-headers: x-a']
      connection: all
      status: 200
    - {name: a request, headers: &origin ['origin: https://a.test'], connection: all, status: 200}
    - {name: headers of the application, headers: *origin, application: {headers: ['access-control-allow-origin: *']}, status: 200}
    - name: no origin
      application: {headers: ['vary: cookie']}
      status: 200
      differs: {CORS and caches: {client.header.vary: [cookie, cookie | Origin]}}
    - name: every header is exposed with credentials
      path: /exposed
      headers: *origin
      application: {headers: ['x-total: 1']}
      status: 200
      differs:
        Exposing all headers: {client.header.access-control-expose-headers: ['*', 'content-length,x-envoy-upstream-service-time,x-total']}
    - {name: OPTIONS that is no preflight, method: OPTIONS, headers: *origin, status: 200}
    - {name: another origin, headers: ['origin: https://b.test'], status: 200}
    - {name: a preflight of another origin, method: OPTIONS, headers: &other ['origin: https://b.test', 'access-control-request-method: PUT'], status: 200}
    - {name: an ignored preflight, path: /ignore, method: OPTIONS, headers: *other, status: 200}
    - {name: wildcards, path: /any, method: OPTIONS, headers: *preflight, http2: true, status: 200}
    - name: a fault
      path: /fault
      headers: *origin
      status: 503
      differs: &allowed {CORS without a server: {client.header.access-control-allow-origin: [null, 'https://a.test']}}
    - name: a preflight and a fault
      path: /fault
      method: OPTIONS
      headers: *preflight
      status: 200
      differs: {CORS without a server: {client.status: ['503', '200']}}
    - {name: a direct response, path: /direct, headers: *origin, status: 202, differs: *allowed}
    - name: a preflight and a direct response
      path: /direct
      method: OPTIONS
      headers: *preflight
      status: 200
      differs: {CORS without a server: {client.status: ['202', '200']}}
    - {name: an unreachable server, path: /closed, headers: *origin, status: 503}
