# What a gateway believes of the load balancer in front of it, and what it tells the backend. curl sends `name;` as an empty header.

- name: no trusted hop
  http: &report
    - match: [{uri: {prefix: /chain}}]
      headers: {request: {set: {x-chain: '%REQ(x-forwarded-for)%'}}}
      route: &app [{destination: {host: app.test}}]
    - {headers: {request: {set: {x-client: '%DOWNSTREAM_REMOTE_ADDRESS_WITHOUT_PORT%'}}}, route: *app}
  policies: &addresses
    - action: DENY
      rules:
        - {to: [{operation: {paths: [/internal]}}], from: [{source: {notRemoteIpBlocks: [127.0.0.0/8]}}]}
        - {to: [{operation: {paths: [/blocked]}}], from: [{source: {remoteIpBlocks: [192.0.2.0/24]}}]}
        - {to: [{operation: {paths: [/peer]}}], from: [{source: {ipBlocks: [127.0.0.0/8]}}]}
  requests:
    - {name: claims, headers: ['x-forwarded-for: 192.0.2.7', 'x-forwarded-proto: https'], status: 200}
    - {name: odd bytes, preamble: '', headers: ["x-forwarded-for: \xff", "x-forwarded-proto: \xff"], status: 200}
    - {name: repeated schemes, tls: true, headers: ['x-forwarded-proto: http', 'x-forwarded-proto: http'], status: 200}
    - {name: empty headers, headers: ['x-forwarded-for;', 'x-forwarded-proto;'], status: 200}

- name: one trusted hop
  numTrustedProxies: 1
  http: *report
  policies: *addresses
  requests:
    - {name: no header, path: /internal, status: 200}
    - {name: a client that lies, headers: ['x-forwarded-for: 127.0.0.9, 192.0.2.7'], status: 200}
    - {name: IPv6, headers: ['x-forwarded-for: 2001:db8::1'], status: 200}
    - {name: the peer, path: /peer, headers: ['x-forwarded-for: 192.0.2.7'], status: 403}
    - {name: an accent, path: /internal, headers: ['x-forwarded-for: café, 192.0.2.7'], status: 403}
    - {name: an accent over HTTP/2, path: /blocked, http2: true, headers: ['x-forwarded-for: café, 192.0.2.7'], status: 403}
    - {name: bytes that are not UTF-8, preamble: '', headers: ["x-forwarded-for: \xff\x80,\t192.0.2.7"], status: 200}
    - {name: repeated, headers: ['x-forwarded-for: 127.0.0.9', 'x-forwarded-for: é, 192.0.2.7'], status: 200}
    - {name: empty entries of the client, headers: ['x-forwarded-for;', 'x-forwarded-for: ,,192.0.2.7'], status: 200}
    - name: a port
      path: /internal
      headers: ['x-forwarded-for: 192.0.2.7:4000']
      status: 403
      differs: &denied {Unusual client addresses: {client.status: ['200', '403']}}
    - {name: brackets, path: /internal, headers: ['x-forwarded-for: [2001:db8::1]'], status: 403, differs: *denied}
    - {name: IPv4 as IPv6, path: /blocked, headers: ['x-forwarded-for: ::ffff:192.0.2.7'], status: 403, differs: *denied}
    - {name: an empty header, path: /internal, headers: ['x-forwarded-for;'], status: 403, differs: *denied}
    - {name: an empty last entry, path: /internal, headers: ['x-forwarded-for: 127.0.0.9,'], status: 403, differs: *denied}
    - {name: no address, path: /blocked, headers: ['x-forwarded-for: 192.0.2.7é'], status: 403, differs: *denied}
    - name: no address and no rule
      headers: ['x-forwarded-for: unknown']
      status: 200
      differs: {Unusual client addresses: {application.header.x-client: [127.0.0.1, 0.0.0.0]}}

- name: two trusted hops
  numTrustedProxies: 2
  http: *report
  policies: *addresses
  requests:
    - {name: a header of each hop, headers: ['x-forwarded-for: é, 192.0.2.7', 'x-forwarded-for: 10.0.0.1'], status: 200}
    - name: too few entries
      path: /internal
      headers: ['x-forwarded-for: 192.0.2.7']
      status: 403
      differs: {Fewer addresses than trusted hops: {client.status: ['200', '403']}}

- name: an authorizer behind a trusted hop
  numTrustedProxies: 1
  provider: {envoyExtAuthzGrpc: {service: grpc-authorizer.test}}
  policies: [{action: CUSTOM, rules: [{}]}]
  requests:
    - {name: an accent, headers: ['x-forwarded-for: é, 192.0.2.7', 'x-forwarded-proto: https', 'x-a: é'], status: 200}

- name: the PROXY protocol
  proxyProtocol: true
  http: *report
  policies: *addresses
  requests:
    - {name: version 1, preamble: &v1 "PROXY TCP4 192.0.2.7 198.51.100.1 4000 80\r\n", status: 200}
    - {name: IPv6, preamble: "PROXY TCP6 2001:db8::1 2001:db8::2 4000 80\r\n", status: 200}
    - name: version 2 with an extension
      preamble: "\r\n\r\n\0\r\nQUIT\n\x21\x11\0\x10\xc0\0\x02\x07\xc6\x33\x64\x01\x0f\xa0\0\x50\xea\0\x01\xff"
      status: 200
    - {name: a health check, preamble: "\r\n\r\n\0\r\nQUIT\n\x20\0\0\0", status: 200}
    - {name: an unknown protocol, preamble: "PROXY UNKNOWN\r\n", status: 200}
    - {name: the peer, path: /peer, preamble: *v1, status: 403}
    - {name: a client that lies, path: /internal, preamble: *v1, headers: ['x-forwarded-for: 127.0.0.9'], status: 403}
    - {name: odd and repeated headers, path: /chain, preamble: *v1, headers: ["x-forwarded-for: \xc3\xa9", 'x-forwarded-for: b'], status: 200}
    - {name: an empty header, path: /chain, preamble: *v1, headers: ['x-forwarded-for:'], status: 200}
    - {name: no preamble, preamble: '', status: null}
    - {name: an empty preamble, preamble: "PROXY \r\n", status: null}
    - {name: an odd byte, preamble: "PROXY TCP4 192.0.2.7\xff 198.51.100.1 4000 80\r\n", status: null}
    - {name: the wrong family, preamble: "PROXY TCP4 2001:db8::1 2001:db8::2 4000 80\r\n", status: null}
    - {name: incomplete addresses, preamble: "\r\n\r\n\0\r\nQUIT\n\x21\x11\0\x04\xc0\0\x02\x07", status: null}
    - name: a second preamble from the client
      preamble: "PROXY TCP4 192.0.2.7 198.51.100.1 4000 80\r\nPROXY TCP4 127.0.0.9 198.51.100.1 4000 80\r\n"
      status: 400
      differs: {Texts of errors: {client.body: [Bad Request, ''], client.header.content-type: [text/plain, null]}}

- name: the PROXY protocol behind a trusted hop
  proxyProtocol: true
  numTrustedProxies: 1
  http: *report
  requests:
    - {name: no header, preamble: *v1, status: 200}
    - {name: odd bytes, preamble: *v1, headers: ["x-forwarded-for: \xff, 203.0.113.9"], status: 200}

- name: a redirect to HTTPS without a trusted hop
  httpsRedirect: true
  requests:
    - {name: a client that lies, headers: &https ['x-forwarded-proto: https'], status: 301}
    - {name: TLS, tls: true, headers: &http ['x-forwarded-proto: http'], status: 200}

- name: a redirect to HTTPS behind a trusted hop
  httpsRedirect: true
  numTrustedProxies: 1
  requests:
    - {name: HTTPS, headers: *https, status: 200}
    - {name: HTTPS over HTTP/2, http2: true, headers: *https, status: 200}
    - {name: HTTP, headers: *http, status: 301}
    - {name: no header, status: 301}
    - {name: an empty header, headers: ['x-forwarded-proto;'], status: 301, differs: {Unusual schemes: {client.status: ['404', '301']}}}
    - {name: an odd byte, preamble: '', headers: ["x-forwarded-proto: https\xff"], status: 301}
    - {name: a client that lies, headers: ['x-forwarded-proto: https', 'x-forwarded-proto: http'], status: 301}
    - name: repeated
      headers: ['x-forwarded-proto: https', 'x-forwarded-proto: https']
      status: 200
      differs: {Unusual schemes: {client.status: ['301', '200']}}

- name: schemes in routes
  numTrustedProxies: 1
  http:
    - {match: [{uri: {prefix: /old}}], redirect: {uri: /new}}
    - {match: [{scheme: {exact: https}}], route: *app}
    - redirect: {scheme: https}
  requests:
    - {name: a match, headers: *https, status: 200}
    - {name: no match, headers: *http, status: 301}
    - {name: HTTP before the hop and TLS after it, tls: true, headers: *http, status: 301}
    - {name: a redirect keeps the scheme, path: /old, headers: *https, status: 301}
    - name: an unknown scheme
      tls: true
      headers: ['x-forwarded-proto: gopher']
      status: 200
      differs: {Unusual schemes: {application.header.x-forwarded-proto: [gopher, https]}}

- name: conditions on headers
  policies:
    - {action: DENY, rules: [{when: [{key: 'request.headers[x-role]', values: [admin, 'root*']}]}]}
    - {action: DENY, rules: [{when: [{key: 'request.headers[x-debug]', values: ['*']}]}]}
    - {action: ALLOW, rules: [{when: [{key: 'request.headers[x-team]', values: ['shop*']}]}]}
  requests:
    - {name: an odd byte that is allowed, preamble: '', headers: ["x-team: shop\xff"], status: 200}
    - {name: an odd byte that is denied, preamble: '', headers: ['x-team: shop', "x-role: root\xff"], status: 403}
    - {name: an empty header, headers: ['x-team: shop', 'x-debug;'], status: 403}
    - {name: one value is denied, headers: ['x-team: shop', 'x-role: a', 'x-role: admin'], status: 403}
    - name: only one value is allowed
      headers: ['x-team: shop', 'x-team: blog']
      status: 403
      differs: {Repeated headers in policies: {client.status: ['200', '403']}}

- name: TLS to backends
  numTrustedProxies: 1
  http:
    - {match: [{uri: {prefix: /http1}}], route: [{destination: {host: tls.test}}]}
    - {match: [{uri: {prefix: /plain}}], route: [{destination: {host: http2.test}}]}
    - {match: [{uri: {prefix: /other}}], route: [{destination: {host: tls-other-name.test}}]}
    - route: [{destination: {host: tls-http2.test}}]
  requests:
    - {name: HTTP/1.1, path: /http1, tls: true, headers: &odd ['x-odd: é', 'x-twice: 1', 'x-twice: 2', 'x-empty;'], status: 200}
    - {name: HTTP/2, tls: true, headers: *odd, status: 200}
    - {name: HTTPS before the hop, headers: *https, status: 200}
    - {name: another name at the address of a pooled connection, path: /other, status: 503}
    - {name: no TLS at all, path: /plain, headers: *odd, status: 200}
    - {name: TLS only to the backend, status: 200, differs: {Scheme for HTTP/2 backends: {'application.header.:scheme': [http, https]}}}
    - name: TLS only from the client
      path: /plain
      tls: true
      status: 200
      differs: {Scheme for HTTP/2 backends: {'application.header.:scheme': [https, http]}}
