"""Key sets in the forms that identity providers publish, and tokens that their keys sign."""

import base64
import hmac
import json
import time

from cryptography.hazmat.primitives.asymmetric import ec, ed25519, rsa
from jwt.algorithms import get_default_algorithms

ALGORITHMS = get_default_algorithms()
ISSUER = "https://issuer.test"


def encode(data, padded=False):
    text = base64.urlsafe_b64encode(data).decode()
    return text if padded else text.rstrip("=")


def decode(text):
    return base64.urlsafe_b64decode(text + "==")


def ec_key_with_a_leading_zero(curve):
    while True:
        key = ec.generate_private_key(curve)
        if key.public_key().public_numbers().x.bit_length() <= (curve.key_size - 1) // 8 * 8:
            return key


PRIVATE = {
    "rsa": rsa.generate_private_key(65537, 2048),
    "unknown": rsa.generate_private_key(65537, 2048),
    "rsa-1024": rsa.generate_private_key(65537, 1024),
    "p256": ec_key_with_a_leading_zero(ec.SECP256R1()),
    "p384": ec_key_with_a_leading_zero(ec.SECP384R1()),
    "p521": ec_key_with_a_leading_zero(ec.SECP521R1()),
    "ed25519": ed25519.Ed25519PrivateKey.generate(),
    "secret": b"\xfb\xff" * 32,
    "short-secret": b"short",
}
KEY_OF_ALGORITHM = {"RS": "rsa", "PS": "rsa", "HS": "secret", "Ed": "ed25519"}
KEY_OF_ALGORITHM |= {"ES256": "p256", "ES384": "p384", "ES512": "p521"}


def jwk(name, algorithm=None, **fields):
    key = PRIVATE[name]
    if isinstance(key, bytes):
        members = {"kty": "oct", "k": encode(key)}
    else:
        kind = {"rs": "RS256", "un": "RS256", "ed": "EdDSA"}.get(name[:2], "ES256")
        members = json.loads(ALGORITHMS[kind].to_jwk(key.public_key()))
        members.pop("key_ops", None)
    return members | {"kid": name} | ({"alg": algorithm} if algorithm else {}) | fields


def rewritten(keys, members, rewrite):
    return [key | {name: rewrite(decode(key[name])) for name in members if name in key} for key in keys]


NUMBERS = [jwk(name) for name in ["rsa", "p256", "p384", "p521"]]
# For a token without a key id, Envoy tries no key after an Ed25519 key.
ALL = [*NUMBERS, jwk("secret"), jwk("short-secret"), jwk("rsa-1024"), jwk("ed25519")]
KEY_SETS = {
    "all": ALL,
    "rsa": [jwk("rsa")],
    "leading-zeros": rewritten(NUMBERS, "nexy", lambda number: encode(b"\0" + number)),
    "no-leading-zeros": rewritten(NUMBERS, "nexy", lambda number: encode(number.lstrip(b"\0"))),
    "padded": rewritten(ALL, "nexyk", lambda number: encode(number, padded=True)),
    "one-algorithm": [jwk("rsa", "RS256"), jwk("secret", "HS256"), jwk("p256", "ES256")],
    "no-ids": [{name: value for name, value in key.items() if name != "kid"} for key in ALL],
    "more-members": [jwk("rsa", use="sig", key_ops=["verify"], x5c="text", x5t=7, cloud_instance_name="a")],
    "no-curve": [{name: value for name, value in jwk("p256", "ES256").items() if name != "crv"}],
    "for-encryption": [jwk("rsa", use="enc")],
}


def key_set(name):
    return json.dumps({"keys": KEY_SETS[name]})


def token(alg="RS256", key=None, header=None, claims=None, padded=False, secret=None):
    """Members of `header` and `claims` replace the usual ones, and null removes them. `exp` and `nbf` count from now.

    `secret` signs with the text of a member of the RSA key, as a client does that confuses the algorithms.
    """
    key = key or KEY_OF_ALGORITHM.get(alg) or KEY_OF_ALGORITHM.get(alg[:2], "rsa")
    claims = {"iss": ISSUER, "sub": "ann", "exp": 3600} | (claims or {})
    claims |= {name: int(time.time()) + claims[name] for name in ["exp", "nbf"] if isinstance(claims.get(name), int)}
    parts = [{"alg": alg, "kid": key} | (header or {}), claims]
    parts = [json.dumps({name: value for name, value in part.items() if value is not None}) for part in parts]
    # With this length, base64 has padding.
    parts = [part + " " * ((1 - len(part)) % 3) for part in parts]
    signed = ".".join(encode(part.encode(), padded) for part in parts).encode()
    if alg == "none":
        signature = b""
    elif alg.startswith("HS"):
        signature = hmac.digest(decode(jwk("rsa")[secret]) if secret else PRIVATE[key], signed, "sha" + alg[2:])
    else:
        signature = ALGORITHMS[alg].sign(signed, PRIVATE[key])
    return f"{signed.decode()}.{encode(signature, padded)}"
