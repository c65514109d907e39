# RequestAuthentication: keys, algorithms and the contents of tokens.

- name: algorithms
  jwtRules: [{issuer: https://issuer.test, jwks: '${keys.all}'}]
  requests:
    - {name: RS256, headers: &bearer ['authorization: Bearer ${token}'], status: 200}
    - {name: RS384, token: {alg: RS384}, headers: *bearer, status: 200}
    - {name: RS512, token: {alg: RS512}, headers: *bearer, status: 200}
    - {name: PS256, token: {alg: PS256}, headers: *bearer, status: 200}
    - {name: PS384, token: {alg: PS384}, headers: *bearer, status: 200}
    - {name: PS512, token: {alg: PS512}, headers: *bearer, status: 200}
    - {name: ES256, token: {alg: ES256}, headers: *bearer, status: 200}
    - {name: ES384, token: {alg: ES384}, headers: *bearer, status: 200}
    - {name: ES512, token: {alg: ES512}, headers: *bearer, status: 200}
    - {name: EdDSA, token: {alg: EdDSA}, headers: *bearer, status: 200}
    - {name: HS256, token: {alg: HS256}, headers: *bearer, status: 200}
    - {name: HS384, token: {alg: HS384}, headers: *bearer, status: 200}
    - {name: HS512, token: {alg: HS512}, headers: *bearer, status: 200}
    - {name: a short secret, token: {alg: HS256, key: short-secret}, headers: *bearer, status: 200}
    - name: a short RSA key
      token: {key: rsa-1024}
      headers: *bearer
      status: 401
      differs: {Tokens that only Istio accepts: {client.status: ['200', '401']}}
    - {name: padded RS256, token: {padded: true}, headers: *bearer, status: 200}
    - {name: padded ES256, token: {alg: ES256, padded: true}, headers: *bearer, status: 200}
    - {name: padded EdDSA, token: {alg: EdDSA, padded: true}, headers: *bearer, status: 200}
    - {name: padded HS256, token: {alg: HS256, padded: true}, headers: *bearer, status: 200}
    - {name: padding on the signature only, headers: ['authorization: Bearer ${token}=='], status: 200}
    - {name: no key id, token: {header: {kid: null}}, headers: *bearer, status: 200}
    - {name: no signature, token: {alg: none}, headers: *bearer, status: 401}
    - {name: an unknown key id, token: {key: unknown}, headers: *bearer, status: 401}
    - {name: another key, token: {key: unknown, header: {kid: rsa}}, headers: *bearer, status: 401}
    - {name: another secret, token: {alg: HS256, key: short-secret, header: {kid: secret}}, headers: *bearer, status: 401}
    - name: a public key as the secret
      token: {alg: HS256, secret: 'n', header: {kid: rsa}}
      headers: *bearer
      status: 401
    - name: a critical extension
      token: {header: {crit: [x], x: 1}}
      headers: *bearer
      status: 401
      differs: {Tokens that only Istio accepts: {client.status: ['200', '401']}}

- name: numbers with a leading zero
  jwtRules: [{issuer: https://issuer.test, jwks: '${keys.leading-zeros}'}]
  requests: &numbers
    - {name: RS256, headers: *bearer, status: 200}
    - {name: PS256, token: {alg: PS256}, headers: *bearer, status: 200}
    - {name: ES256, token: {alg: ES256}, headers: *bearer, status: 200}
    - {name: ES384, token: {alg: ES384}, headers: *bearer, status: 200}
    - {name: ES512, token: {alg: ES512}, headers: *bearer, status: 200}

- name: coordinates without their leading zeros
  jwtRules: [{issuer: https://issuer.test, jwksUri: 'http://keys.test:8002/no-leading-zeros'}]
  requests: *numbers

- name: padded keys
  jwtRules: [{issuer: https://issuer.test, jwks_uri: 'http://keys.test:8002/padded'}]
  requests: &types
    - {name: RS256, headers: *bearer, status: 200}
    - {name: ES256, token: {alg: ES256}, headers: *bearer, status: 200}
    - {name: EdDSA, token: {alg: EdDSA}, headers: *bearer, status: 200}
    - {name: HS256, token: {alg: HS256}, headers: *bearer, status: 200}

- name: keys without ids
  jwtRules: [{issuer: https://issuer.test, jwks: '${keys.no-ids}'}]
  requests: *types

- name: keys for one algorithm
  jwtRules: [{issuer: https://issuer.test, jwks: '${keys.one-algorithm}'}]
  requests:
    - {name: RS256, headers: *bearer, status: 200}
    - {name: RS512, token: {alg: RS512}, headers: *bearer, status: 401}
    - {name: HS256, token: {alg: HS256}, headers: *bearer, status: 200}
    - {name: HS512, token: {alg: HS512}, headers: *bearer, status: 401}

- name: where keys come from
  jwtRules:
    - {issuer: more-members, jwks: '${keys.more-members}', fromHeaders: [{name: x-a}]}
    - {issuer: no-curve, jwks: '${keys.no-curve}', fromHeaders: [{name: x-b}]}
    - {issuer: 'http://keys.test:8002', fromHeaders: [{name: x-c}]}
  requests:
    - {name: a key with more members, token: {claims: {iss: more-members}}, headers: ['x-a: ${token}'], status: 200}
    - {name: a key without a curve, token: {alg: ES256, claims: {iss: no-curve}}, headers: ['x-b: ${token}'], status: 200}
    - {name: discovery, token: {claims: {iss: 'http://keys.test:8002'}}, headers: ['x-c: ${token}'], status: 200}

- name: a key for encryption
  jwtRules: [{issuer: https://issuer.test, jwks: '${keys.for-encryption}'}]
  requests:
    - name: a token
      headers: *bearer
      status: 401
      differs: {Tokens that only Istio accepts: {client.status: ['200', '401']}}

- name: a key server that does not respond
  jwtRules: [{issuer: https://issuer.test, jwksUri: 'http://silent.test:8005/', timeout: 0.1s}]
  requests:
    - {name: a token, headers: *bearer, status: 401}
    - {name: no token, status: 200}

- name: claims that are verified
  jwtRules: [{issuer: https://issuer.test, audiences: [shop, 'https://api.test/'], jwks: '${keys.rsa}'}]
  requests:
    - {name: no token, status: 200}
    - {name: one audience, token: {claims: {aud: shop}}, headers: *bearer, status: 200}
    - {name: a list of audiences, token: {claims: {aud: [bank, shop]}}, headers: *bearer, status: 200}
    - {name: an audience without its scheme, token: {claims: {aud: api.test}}, headers: *bearer, status: 200}
    - {name: another audience, token: {claims: {aud: bank}}, headers: *bearer, status: 403}
    - {name: no audience, headers: *bearer, status: 403}
    - {name: no expiry, token: {claims: {aud: shop, exp: null}}, headers: *bearer, status: 200}
    - {name: expired, token: {claims: {aud: shop, exp: -3600}}, headers: *bearer, status: 401}
    - name: with a query
      path: '/a?b=c'
      token: {claims: {aud: shop, exp: -3600}}
      headers: *bearer
      status: 401
      differs:
        Realm of a rejected token:
          client.header.www-authenticate:
            - Bearer realm="http://shop.test/a?b=c", error="invalid_token"
            - Bearer realm="http://shop.test/a", error="invalid_token"
    - {name: not yet valid, token: {claims: {aud: shop, nbf: 3000}}, headers: *bearer, status: 401}
    - {name: an expiry that is text, token: {claims: {aud: shop, exp: soon}}, headers: *bearer, status: 401}
    - name: a subject that is a number
      token: {claims: {aud: shop, sub: 7}}
      headers: *bearer
      status: 200
      differs: {Tokens that only Isthmus accepts: {client.status: ['401', '200']}}
    - {name: another issuer, token: {claims: {aud: shop, iss: other}}, headers: *bearer, status: 401}
    - {name: no issuer, token: {claims: {aud: shop, iss: null}}, headers: *bearer, status: 401}
    - {name: not a token, headers: ['authorization: Bearer abc'], status: 401}
    - {name: not base64, headers: ['authorization: Bearer a.b.c'], status: 401}
    - name: a gRPC client
      method: POST
      http2: true
      headers: ['authorization: Bearer abc', 'content-type: application/grpc']
      status: 200

- name: a rule without an issuer
  jwtRules: [{jwksUri: 'http://keys.test:8002/rsa', outputClaimToHeaders: [{header: x-issuer, claim: iss}]}]
  policies: [{action: ALLOW, rules: [{from: [{source: {requestPrincipals: [tenant-7/ann]}}]}]}]
  requests:
    - {name: the allowed tenant, token: {claims: {iss: tenant-7}}, headers: *bearer, status: 200}
    - {name: another tenant, token: {claims: {iss: tenant-8}}, headers: *bearer, status: 403}
    - {name: no issuer, token: {claims: {iss: null}}, headers: *bearer, status: 403}
    - {name: another key, token: {key: unknown, header: {kid: rsa}, claims: {iss: tenant-7}}, headers: *bearer, status: 401}

- name: rules with and without an issuer
  jwtRules:
    - {issuer: https://issuer.test, jwks: '${keys.rsa}', outputClaimToHeaders: [{header: x-named, claim: sub}]}
    - {jwksUri: 'http://keys.test:8002/one-algorithm', outputClaimToHeaders: [{header: x-any, claim: sub}]}
  requests:
    - {name: any issuer, token: {alg: ES256, claims: {iss: tenant-7}}, headers: *bearer, status: 200}
    - {name: the named issuer with its key, token: {alg: RS512}, headers: *bearer, status: 200}
    - {name: the named issuer with a key of the other rule, token: {alg: ES256}, headers: *bearer, status: 200}

- name: a required token
  jwtRules: [{issuer: https://issuer.test, jwks: '${keys.rsa}', presence: REQUIRED}]
  requests:
    - {name: a token, headers: *bearer, status: 200}
    - {name: no token, status: 401}
    - {name: a public key as the secret, token: {alg: HS256, secret: 'n', header: {kid: null}}, headers: *bearer, status: 401}
    - name: a CORS preflight
      method: OPTIONS
      headers: ['origin: https://a.test', 'access-control-request-method: GET']
      status: 200
    - {name: OPTIONS that is no preflight, method: OPTIONS, headers: ['origin: https://a.test'], status: 401}
