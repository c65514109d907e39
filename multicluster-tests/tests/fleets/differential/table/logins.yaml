# Authorizers, tokens and policies together.

- name: a login proxy that adds the token
  provider:
    envoyExtAuthzHttp:
      service: http-authorizer.test
      includeRequestHeadersInCheck: [cookie, x-user]
      headersToUpstreamOnAllow: [authorization, x-user, x-team]
      headersToDownstreamOnAllow: [set-cookie]
  jwtRules: &rules
    - {issuer: https://issuer.test, jwks: '${keys.rsa}', outputClaimToHeaders: [{header: x-user, claim: sub}]}
  policies:
    - {action: CUSTOM, rules: [{to: [{operation: {notPaths: [/api/*]}}]}]}
    - action: DENY
      rules:
        - from: [{source: {notRequestPrincipals: ['*']}}]
        - when: [{key: 'request.headers[x-team]', values: [blue]}]
  requests:
    - name: a session
      headers: ['cookie: session=1']
      authorizer: &session {headers: ['authorization: Bearer ${token}', 'set-cookie: session=2']}
      status: 200
    - {name: no session, authorizer: {status: 302, headers: ['location: /login']}, status: 302}
    - {name: the authorizer sees the token of the client, headers: &bearer ['authorization: Bearer ${token}'], status: 200}
    - {name: the authorizer replaces an invalid token, headers: ['authorization: Bearer abc'], authorizer: *session, status: 200}
    - {name: the authorizer adds an expired token, token: {claims: {exp: -3600}}, authorizer: *session, status: 401}
    - {name: the authorizer adds no token, authorizer: {headers: ['set-cookie: session=2']}, status: 403}
    - {name: the authorizer sets a claim header, headers: *bearer, authorizer: {headers: ['x-user: root']}, status: 200}
    - {name: a policy matches a header of the authorizer, headers: *bearer, authorizer: {headers: ['x-team: blue']}, status: 403}
    - name: a forged claim header
      headers: ['x-user: root']
      authorizer: *session
      status: 200
      differs: {Claim headers from the client: {authorizer.header.x-user: [root, null]}}
    - {name: a path without the authorizer, path: /api/a, headers: *bearer, status: 200}

- name: an authorizer only for requests without a token
  provider: {envoyExtAuthzGrpc: {service: grpc-authorizer.test}}
  jwtRules: *rules
  policies:
    - {action: CUSTOM, rules: [{when: [{key: 'request.headers[authorization]', notValues: ['*']}]}]}
    - {action: ALLOW, rules: [{from: [{source: {requestPrincipals: [https://issuer.test/ann]}}]}]}
  requests:
    - {name: a token, headers: *bearer, status: 200}
    - name: a session
      authorizer: {okResponse: {headers: [{header: {key: authorization, value: 'Bearer ${token}'}}]}}
      status: 200
    - {name: a token in the query, path: '/a?access_token=${token}', status: 200}
    - {name: no token, status: 403}
