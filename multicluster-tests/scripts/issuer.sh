# shellcheck shell=bash disable=SC2154 # $tmp is set by the case that reads this file
# issuer NAME: writes $tmp/NAME/keys.json, and $tmp/NAME.token, which that key signed for the issuer "bank".
b64() { base64 -w0 | tr '+/' '-_' | tr -d =; }
issuer() {
  mkdir "$tmp/$1"
  openssl genrsa -out "$tmp/$1.key" 2048 2>/dev/null || stop "openssl made no key"
  local modulus text
  modulus=$(openssl rsa -in "$tmp/$1.key" -noout -modulus | python3 -c 'import sys; sys.stdout.buffer.write(bytes.fromhex(input()[8:]))' | b64)
  printf '{"keys": [{"kty": "RSA", "alg": "RS256", "kid": "%s", "e": "AQAB", "n": "%s"}]}' "$1" "$modulus" >"$tmp/$1/keys.json"
  text=$(printf '{"alg":"RS256","kid":"%s"}' "$1" | b64).$(printf '{"iss":"bank","sub":"a","exp":%d}' $(($(date +%s) + 3600)) | b64)
  printf '%s.%s' "$text" "$(printf %s "$text" | openssl dgst -sha256 -sign "$tmp/$1.key" | b64)" >"$tmp/$1.token"
}
