# Servers that are slow, fail or respond oddly.

- name: timeouts
  http:
    - {match: [{uri: {prefix: /ample}}], timeout: 4s, route: &app [{destination: {host: app.test}}]}
    - {match: [{uri: {prefix: /short}}], timeout: 0.05s, route: &silent [{destination: {host: silent.test}}]}
    - {match: [{uri: {prefix: /tries}}], retries: {attempts: 1, perTryTimeout: 0.05s, retryOn: 5xx}, route: *silent}
    - route: [{destination: {host: silent-grpc.test}}]
  requests:
    - {name: no response, path: /short, connection: all, status: 504}
    - {name: no response over HTTP/2, path: /short, http2: true, status: 504}
    - {name: no response to any attempt, path: /tries, connection: all, status: 504}
    - {name: a deadline, grpc: true, headers: ['grpc-timeout: 50m'], status: 200}
    - name: an upload that takes longer than the timeout
      method: POST
      path: /ample
      body: an upload
      connection: slow
      pauseMs: 4100
      application: {raw: ["HTTP/1.1 201 Created\r\nconnection: close\r\ncontent-length: 12\r\n\r\nstored", ' as 42']}
      status: 201

- name: default retries
  http:
    - {match: [{uri: {prefix: /shop.Cart}}], route: &grpc [{destination: {host: grpc-app.test}}]}
    - {match: [{uri: {prefix: /closed}}], route: [{destination: {host: closed-http.test}}]}
    - route: *app
  requests:
    - {name: unavailable once, grpc: true, application: &unavailable [{error: UNAVAILABLE}, {}], status: 200}
    - {name: cancelled once, grpc: true, application: [{error: CANCELLED}, {}], status: 200}
    - {name: always unavailable, grpc: true, application: {error: UNAVAILABLE}, status: 200}
    - {name: another gRPC error, grpc: true, application: &internal [{error: INTERNAL}, {}], status: 200}
    - {name: status 503, application: &once [{status: 503}, {}], status: 503}
    - {name: a closed port, path: /closed, connection: all, status: 503}
    - {name: a POST without a response, method: POST, body: a, application: &closes [{raw: []}, {}], status: 503}
    - name: a GET without a response
      application: *closes
      status: 200
      differs: {Default retries: {client.status: ['503', '200']}}

- name: configured retries
  http:
    - {match: [{headers: {x-retries: {exact: none}}}], retries: {attempts: 0}, route: *grpc}
    - {match: [{uri: {prefix: /shop.Cart}}], retries: {attempts: 1, retryOn: internal}, route: *grpc}
    - {match: [{uri: {prefix: /listed}}], retries: {attempts: 3, retryOn: '418,retriable-4xx,gateway-error'}, route: *app}
    - {match: [{uri: {prefix: /reset}}], retries: {attempts: 1, retryOn: reset}, route: *app}
    - {retries: {attempts: 2, retryOn: 5xx}, route: *app}
  requests:
    - {name: one error, application: *once, connection: all, status: 200}
    - {name: only errors, application: [{status: 500}, {status: 501}, {status: 502, body: last}], status: 502}
    - {name: a rate limit, application: {status: 503, headers: ['x-envoy-ratelimited: true']}, status: 503}
    - {name: listed statuses, path: /listed, application: [{status: 418}, {status: 409}, {status: 504}, {}], status: 200}
    - {name: another status, path: /listed, application: {status: 500}, status: 500}
    - {name: no response, path: /reset, application: *closes, connection: all, status: 200}
    - {name: a response is no reset, path: /reset, application: *once, status: 503}
    - {name: a listed gRPC error, grpc: true, application: *internal, status: 200}
    - {name: another gRPC error, grpc: true, application: *unavailable, status: 200}
    - {name: no attempts, grpc: true, headers: ['x-retries: none'], application: *unavailable, status: 200}

- name: outlier detection
  http: [{route: [{destination: {host: fragile.test}}]}]
  requests:
    - {name: clients eject no server, connection: all, status: 200}

- name: odd responses
  requests:
    - {name: two spaces before the status, application: {raw: ["HTTP/1.1  200 OK\r\n", &end "connection: close\r\ncontent-length: 0\r\n\r\n"]}, status: 200}
    - {name: two spaces after the status, application: {raw: ["HTTP/1.1 200  OK\r\n", *end]}, status: 200}
    - {name: a space that arrives alone, application: {raw: ['HTTP/1.1 ', ' ', "200 OK\r\n", *end]}, status: 200}
    - {name: tabs, application: {raw: ["HTTP/1.1\t200\tOK\r\n", *end]}, status: 200}
    - {name: no reason, application: {raw: ["HTTP/1.0  200\n", *end]}, status: 200}
    - {name: another minor version, application: {raw: ["HTTP/1.2 200 OK\r\n", *end]}, status: 200}
    - name: no status
      application: {raw: ["HTTP/1.1 fine\r\n\r\n"]}
      status: 503
      differs: {Invalid responses: {client.status: ['502', '503']}}
