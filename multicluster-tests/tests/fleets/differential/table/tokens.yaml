# RequestAuthentication: where tokens are found, and what the application gets.

- name: default locations
  jwtRules: [{issuer: https://issuer.test, jwks: '${keys.rsa}', outputClaimToHeaders: &user [{header: x-user, claim: sub}]}]
  requests:
    - {name: the header, headers: &bearer ['authorization: Bearer ${token}'], status: 200}
    - {name: the parameter, path: '/a?access_token=${token}', status: 200}
    - {name: the parameter among others, path: '/a?b=1&access_token=${token}&c=2', status: 200}
    - name: the order of the others
      path: '/a?z=1&access_token=${token}&b'
      status: 200
      differs: {Edited queries: {application.path: ['/a?b=&z=1', '/a?z=1&b']}}
    - {name: an escaped name, path: '/a?access%5Ftoken=${token}', status: 200}
    - name: an empty parameter
      path: '/a?access_token='
      status: 200
      differs: {Tokens that only Isthmus accepts: {client.status: ['401', '200']}}
    - {name: an escaped parameter, path: '/a?access_token=${token}%3D%3D', status: 200}
    - name: both
      path: '/a?access_token=${token}'
      headers: *bearer
      status: 200
      differs: {Several tokens: {application.header.x-user: [ann | ann, ann]}}
    - {name: another scheme, headers: ['authorization: Basic YTpi'], status: 200}
    - name: the scheme in lower case
      headers: ['authorization: bearer abc']
      status: 401
      differs: {Tokens that only Istio accepts: {client.status: ['200', '401']}}
    - name: a tab after the scheme
      headers: ["authorization: Bearer\tabc"]
      status: 401
      differs: {Tokens that only Istio accepts: {client.status: ['200', '401']}}
    - {name: an invalid token after another scheme, headers: ['authorization: Basic x, Bearer a.b.c'], status: 401}
    - name: a valid token after another scheme
      headers: ['authorization: Basic x, Bearer ${token}']
      status: 401
      differs: {Tokens that only Istio accepts: {client.status: ['200', '401']}}
    - {name: a text in iat, token: {claims: {iat: x}}, headers: *bearer, status: 401}
    - {name: a negative iat, token: {claims: {iat: -5}}, headers: *bearer, status: 401}
    - {name: a negative nbf, token: {claims: {nbf: -5.5}}, headers: *bearer, status: 401}
    - {name: a number in jti, token: {claims: {jti: 5}}, headers: *bearer, status: 401}
    - {name: a number in iss, token: {claims: {iss: 5}}, headers: *bearer, status: 401}
    - {name: a number among the audiences, token: {claims: {aud: [x, 1, app]}}, headers: *bearer, status: 401}
    - {name: exp beyond 64 bits, token: {claims: {exp: 1.0e+30}}, headers: *bearer, status: 401}
    - name: exp is zero
      token: {claims: {exp: 0.0}}
      headers: *bearer
      status: 401
      differs: {Tokens that only Istio accepts: {client.status: ['200', '401']}}
    - {name: a forged claim header, headers: ['x-user: root'], status: 200}
    - {name: a forged claim header and a token, headers: ['x-user: root', 'authorization: Bearer ${token}'], status: 200}
    - name: a CORS preflight with an invalid token
      method: OPTIONS
      headers: ['origin: https://a.test', 'access-control-request-method: GET', 'authorization: Bearer abc', 'x-user: root']
      status: 401
      differs: {Tokens that only Istio accepts: {client.status: ['200', '401']}}

- name: other locations
  jwtRules:
    - issuer: https://issuer.test
      jwks: '${keys.rsa}'
      fromHeaders: &headers [{name: X-Token, prefix: 'Token '}, {name: x-bare}]
      fromParams: [jwt]
      fromCookies: [session]
      outputClaimToHeaders: *user
  requests: &locations
    - {name: a header with a prefix, headers: ['x-token: Token ${token}'], status: 200}
    - {name: a header without a prefix, headers: ['x-bare: ${token}'], status: 200}
    - {name: the prefix is missing, headers: ['x-token: ${token}'], status: 200}
    - {name: a parameter, path: '/a?jwt=${token}', status: 200}
    - {name: a cookie, headers: ['cookie: a=1; session=${token}; b=2'], status: 200}
    - {name: a quoted cookie, headers: ['cookie: session="${token}"'], status: 200}
    - {name: a padded cookie, token: {padded: true}, headers: ['cookie: session=${token}'], status: 200}
    - {name: a cookie next to one that is not ASCII, headers: ['cookie: name=Zoë; session=${token}'], status: 200}
    - {name: cookies over HTTP/2, http2: true, headers: ['cookie: a=1', 'cookie: session=${token}'], status: 200}
    - {name: one of two is invalid, headers: ['x-bare: ${token}', 'cookie: session=abc'], status: 401}
    - {name: an invalid cookie, headers: ['cookie: session=abc'], status: 401}
    - name: the prefix in the middle
      headers: ['x-token: a=1,Token ${token},b=2']
      status: 401
      differs:
        Texts of errors:
          client.body: [Jwt signature is an invalid Base64url encoded, Jwt header is an invalid Base64url encoded]
    - name: an empty cookie
      headers: ['cookie: session=']
      status: 200
      differs: {Tokens that only Isthmus accepts: {client.status: ['401', '200']}}
    - name: an invalid cookie after a valid one
      headers: ['cookie: session=${token}; session=abc']
      status: 401
      differs: &only_the_first {Several tokens: {client.status: ['200', '401']}}
    - {name: an invalid parameter after a valid one, path: '/a?jwt=${token}&jwt=abc', status: 401, differs: *only_the_first}
    - {name: the default location is not read, headers: ['authorization: Bearer abc'], status: 200}

- name: forwarded tokens
  jwtRules:
    - issuer: https://issuer.test
      jwks: '${keys.rsa}'
      fromHeaders: *headers
      fromParams: [jwt]
      fromCookies: [session]
      forwardOriginalToken: true
      outputClaimToHeaders: *user
  requests: *locations

- name: claims in headers
  jwtRules:
    - issuer: https://issuer.test
      jwks: '${keys.rsa}'
      outputPayloadToHeader: x-payload
      outputClaimToHeaders:
        - {header: x-value, claim: value}
        - {header: x-nested, claim: outer.inner}
        - {header: x-url, claim: 'https://shop.test/role'}
        - {header: x-scope, claim: scope}
  requests:
    - {name: a text, token: {claims: {value: Zoë}}, headers: *bearer, status: 200}
    - {name: an empty text, token: {claims: {value: ''}}, headers: *bearer, status: 200}
    - name: a line break
      token: {claims: {value: "a\nb"}}
      headers: *bearer
      status: 200
      differs: {Claims in headers: {client.status: ['503', '200']}}
    - {name: an integer, token: {claims: {value: 1800000000123}}, headers: *bearer, status: 200}
    - name: a negative integer
      token: {claims: {value: -7}}
      headers: *bearer
      status: 200
      differs: {Claims in headers: {application.header.x-value: ['-7.000000', '-7']}}
    - name: a fraction
      token: {claims: {value: 1.5}}
      headers: *bearer
      status: 200
      differs: {Claims in headers: {application.header.x-value: ['1.500000', '1.5']}}
    - {name: a whole fraction, token: {claims: {value: 2.0}}, headers: *bearer, status: 200}
    - {name: a flag, token: {claims: {value: false}}, headers: *bearer, status: 200}
    - {name: a list, token: {claims: {value: [admin, staff]}}, headers: *bearer, status: 200}
    - {name: a list of all types, token: {claims: {value: ['??????', Zoë, 1, 2.5, true, null, [a]]}}, headers: *bearer, status: 200}
    - {name: an empty list, token: {claims: {value: []}}, headers: *bearer, status: 200}
    - {name: an object, token: {claims: {value: {roles: [a]}}}, headers: *bearer, status: 200}
    - {name: nested, token: {claims: {outer: {inner: a}}}, headers: *bearer, status: 200}
    - {name: a nested list, token: {claims: {outer: {inner: [a]}}}, headers: *bearer, status: 200}
    - name: a name with dots
      token: {claims: {'https://shop.test/role': a}}
      headers: *bearer
      status: 200
      differs: {Claims in headers: {application.header.x-url: [null, a]}}
    - {name: scopes, token: {claims: {scope: read write}}, headers: *bearer, status: 200}
    - {name: a padded payload, token: {padded: true}, headers: *bearer, status: 200}
    - {name: a forged payload, headers: ['x-payload: e30'], status: 200}

- name: claims in policies and routes
  jwtRules: [{issuer: https://issuer.test, jwks: '${keys.rsa}', spaceDelimitedClaims: [roles, outer.roles]}]
  policies:
    - action: ALLOW
      rules:
        - when: [{key: 'request.auth.claims[scope]', values: [write]}]
        - when: [{key: 'request.auth.claims[roles]', values: [admin]}]
        - when: [{key: 'request.auth.claims[outer][roles]', values: [admin]}]
        - when: [{key: 'request.auth.claims[team]', values: [red]}]
  http:
    - match: [{headers: {'@request.auth.claims.team': {exact: red}}}]
      route: [{destination: {host: other.test}}]
    - route: [{destination: {host: app.test}}]
  requests:
    - {name: a scope, token: {claims: {scope: read write}}, headers: *bearer, status: 200}
    - {name: a claim with spaces, token: {claims: {roles: staff admin}}, headers: *bearer, status: 200}
    - {name: a nested claim with spaces, token: {claims: {outer: {roles: staff admin}}}, headers: *bearer, status: 403}
    - {name: a claim that is not split, token: {claims: {team: blue red}}, headers: *bearer, status: 403}
    - {name: a list, token: {claims: {team: [blue, red]}}, headers: *bearer, status: 200}
    - {name: no token, status: 403}

- name: two issuers
  jwtRules:
    - {issuer: a, jwks: '${keys.rsa}', outputClaimToHeaders: [{header: x-a, claim: sub}]}
    - {issuer: b, jwks: '${keys.rsa}', outputClaimToHeaders: [{header: x-b, claim: sub}], forwardOriginalToken: true}
    - {issuer: c, jwks: '${keys.rsa}', outputClaimToHeaders: [{header: x-c, claim: sub}], fromHeaders: [{name: x-token}]}
  requests:
    - {name: the first, token: {claims: {iss: a}}, headers: *bearer, status: 200}
    - {name: the second, token: {claims: {iss: b}}, headers: *bearer, status: 200}
    - {name: neither, token: {claims: {iss: d}}, headers: *bearer, status: 401}
    - {name: in the location of another rule, token: {claims: {iss: c}}, headers: *bearer, status: 401}
    - name: two valid tokens
      token: {claims: {iss: a}}
      otherToken: {claims: {iss: c}}
      headers: &two ['authorization: Bearer ${token}', 'x-token: ${otherToken}']
      status: 200
      differs:
        Several tokens:
          application.header.x-c: [null, ann]
          application.header.x-token: ['${otherToken}', null]
    - name: a valid and an expired token
      token: {claims: {iss: a}}
      otherToken: {claims: {iss: c, exp: -3600}}
      headers: *two
      status: 401
      differs: {Several tokens: {client.status: ['200', '401']}}
