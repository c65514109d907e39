kept: Realm of a rejected token
requests:
- {situation: jwt-two-objects, request: 7, isthmus: {response.www-authenticate: 'Bearer realm="http://one/", error="invalid_token"'}} # web http://one/?access_token=TOKEN; Istio: Bearer realm="http://one/?access_token=TOKEN", error="invalid_token"
