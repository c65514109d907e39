# CUSTOM policies with an envoyExtAuthzGrpc provider. `authorizer` is a CheckResponse in JSON.

- name: a gRPC authorizer with default settings
  provider: {envoyExtAuthzGrpc: {service: grpc-authorizer.test}}
  policies: &always [{action: CUSTOM, rules: [{}]}]
  requests:
    - {name: allowed, path: '/a/../b?c=%20', headers: ['x-a: 1', 'x-a: 2', 'x-b;', 'x-b: 2', 'x-c: Zoë'], status: 200}
    - {name: a body, method: POST, body: text, headers: &text ['content-type: text/plain'], status: 200}
    - {name: cookies over HTTP/2, http2: true, headers: ['cookie: theme=dark', 'cookie: session=1'], status: 200}
    - name: two cookie headers over HTTP/1.1
      headers: ['cookie: theme=dark', 'cookie: session=1']
      status: 200
      differs:
        Repeated headers:
          authorizer.header.cookie: ['theme=dark,session=1', theme=dark; session=1]
          application.header.cookie: [theme=dark | session=1, theme=dark; session=1]
    - {name: a client certificate, tls: true, status: 200}
    - name: headers for the application
      headers: ['x-a: 0', 'x-b: 0', 'x-c: 0', 'x-d: 0', 'x-e: 0', 'x-gone: 0', 'x-empty: 0', 'x-both: 0']
      authorizer:
        okResponse:
          headers:
            - {header: {key: x-a, value: '1'}}
            - {header: {key: x-b, value: '1'}, append: true}
            - {header: {key: x-c, value: '1'}, append: false}
            - {header: {key: x-d, value: '1'}, appendAction: ADD_IF_ABSENT}
            - {header: {key: x-e, value: '1'}, appendAction: OVERWRITE_IF_EXISTS}
            - {header: {key: x-empty, value: ''}}
            - {header: {key: x-both, value: '1'}}
            - {header: {key: X-New, value: '1'}}
            - {header: {key: X-New, value: '2'}}
          headersToRemove: [x-gone, x-both, host, ':path']
      status: 200
    - name: headers that the request lacks
      authorizer:
        okResponse:
          headers:
            - {header: {key: x-b, value: '1'}, append: true}
            - {header: {key: x-d, value: '1'}, appendAction: ADD_IF_ABSENT}
            - {header: {key: x-e, value: '1'}, appendAction: OVERWRITE_IF_EXISTS}
            - {header: {key: x-f, value: '1'}, appendAction: OVERWRITE_IF_EXISTS_OR_ADD}
            - {header: {key: x-raw, rawValue: YQ==}}
      status: 200
      differs: {Headers that Envoy drops: {application.header.x-b: [null, '1'], application.header.x-raw: ['', a]}}
    - name: an appended cookie
      headers: ['cookie: a=1']
      authorizer: {okResponse: {headers: [{header: {key: cookie, value: b=2}, append: true}]}}
      status: 200
    - name: another host
      authorizer: {okResponse: {headers: [{header: {key: host, value: other.test}}]}}
      status: 200
      differs: {Changing the host: {application.header.host: [other.test, shop.test]}}
    - name: query parameters
      path: '/a?b=1&c=2&d=3&b=4'
      authorizer: {okResponse: {queryParametersToSet: [{key: b, value: '5'}, {key: e, value: '6'}], queryParametersToRemove: [c]}}
      status: 200
      differs: {Edited queries: {application.path: ['/a?b=5&d=3&e=6', '/a?d=3&b=5&e=6']}}
    - name: headers for the client
      authorizer:
        okResponse:
          responseHeadersToAdd:
            - {header: {key: set-cookie, value: session_0=a}}
            - {header: {key: set-cookie, value: session_1=b}}
            - {header: {key: x-a, value: '1'}, append: true}
            - {header: {key: x-b, value: '1'}, append: false}
            - {header: {key: x-c, value: '1'}, appendAction: ADD_IF_ABSENT}
            - {header: {key: x-d, value: '1'}, appendAction: OVERWRITE_IF_EXISTS}
            - {header: {key: x-e, value: '1'}, appendAction: OVERWRITE_IF_EXISTS_OR_ADD}
            - {header: {key: x-f, value: '1'}, appendAction: ADD_IF_ABSENT}
            - {header: {key: x-g, value: '1'}, appendAction: OVERWRITE_IF_EXISTS}
      application: {headers: ['set-cookie: cart=7', 'x-a: 0', 'x-b: 0', 'x-c: 0', 'x-d: 0', 'x-e: 0']}
      status: 200
    - name: redirected
      authorizer:
        status: {code: 16}
        deniedResponse:
          status: {code: Found}
          headers:
            - {header: {key: location, value: /login}}
            - {header: {key: set-cookie, value: state=1}}
            - {header: {key: set-cookie, value: nonce=2}}
            - {header: {key: x-a, value: '1'}, append: false}
            - {header: {key: x-a, value: '2'}, append: false}
            - {header: {key: x-b, value: '1'}, append: true}
            - {header: {key: content-type, value: text/html}}
          body: <a>Log in</a>
      status: 302
      differs: {Headers that Envoy drops: {client.header.x-b: [null, '1']}}
    - {name: denied with a text, authorizer: {status: {code: 7}, deniedResponse: {body: 'no'}}, status: 403}
    - {name: denied without details, authorizer: {status: {code: 7}}, status: 403}
    - {name: denied with the details of an allowed request, authorizer: {status: {code: 7}, okResponse: {}}, status: 403}
    - {name: allowed with the details of a denial, authorizer: {deniedResponse: {body: 'no'}}, status: 200}
    - name: an invalid header
      authorizer: {okResponse: {headers: [{header: {key: 'x user', value: ann}}]}}
      status: 403
      differs: {Invalid headers from an authorizer: {client.status: ['503', '403']}}
    - {name: a failure, authorizer: {error: INTERNAL}, status: 403}

- name: bodies at a gRPC authorizer
  provider: {envoyExtAuthzGrpc: {service: grpc-authorizer.test, includeRequestBodyInCheck: {maxRequestBytes: 8}}}
  policies: *always
  requests:
    - {name: no body, status: 200}
    - {name: a short body, method: POST, body: abc, headers: *text, status: 200}
    - {name: a long body, method: POST, body: abcdefghijkl, headers: *text, status: 413}

- name: partial bodies as bytes
  provider:
    envoyExtAuthzGrpc:
      service: grpc-authorizer.test
      includeRequestBodyInCheck: {maxRequestBytes: 8, allowPartialMessage: true, packAsBytes: true}
  policies: *always
  requests:
    - {name: a short body, method: POST, body: abc, headers: *text, status: 200}
    - {name: a body that is cut within a character, method: POST, body: abcdefgëëë, headers: *text, status: 200}

- name: a gRPC authorizer that does not respond
  provider: {envoyExtAuthzGrpc: {service: silent-grpc.test, timeout: 0.1s, statusOnError: '503'}}
  policies: *always
  requests:
    - {name: a request, status: 503}

- name: a gRPC authorizer that is down and may fail
  provider: {envoyExtAuthzGrpc: {service: closed-grpc.test, failOpen: true}}
  policies: *always
  requests:
    - {name: a request, status: 200}

- name: routes after a gRPC authorizer
  provider: {envoyExtAuthzGrpc: {service: grpc-authorizer.test, clearRouteCache: true}}
  policies: *always
  http:
    - match: [{headers: {x-team: {exact: red}}}]
      route: [{destination: {host: other.test}}]
    - route: [{destination: {host: app.test}}]
  requests:
    - {name: the authorizer sets the header, authorizer: {okResponse: {headers: [{header: {key: x-team, value: red}}]}}, status: 200}
