"""Creates the certificates and tokens that the recordings refer to."""

import base64
import hmac
import json
from pathlib import Path

from . import Json
from .processes import run

# The key in the `jwks` of the recorded RequestAuthentications.
TOKEN_KEY = b"0123456789abcdef0123456789abcdef"
SUBJECT_ALT_NAMES = {
    "site": "DNS:*.site.test,DNS:*.ext.test",
    "partner": "DNS:partner.test",
    "spiffe": "URI:spiffe://partner.test/ns/shop/sa/web",
}


def create_certificates(directory: Path) -> None:
    create_certificate(directory, "ca")
    issuer = ["-CA", f"{directory}/ca.crt", "-CAkey", f"{directory}/ca.key", "-addext", "basicConstraints=CA:FALSE"]
    for name, alt_names in SUBJECT_ALT_NAMES.items():
        create_certificate(directory, name, *issuer, "-addext", f"subjectAltName={alt_names}")


def create_certificate(directory: Path, name: str, *options: str) -> None:
    key = ["-newkey", "ec", "-pkeyopt", "ec_paramgen_curve:P-256", "-nodes", "-keyout", f"{directory}/{name}.key"]
    certificate = ["-days", "365", "-subj", f"/CN={name}", "-out", f"{directory}/{name}.crt"]
    run("openssl", "req", "-x509", *key, *certificate, *options)


def token(claims: Json) -> str:
    signed = ".".join(_encode(json.dumps(part).encode()) for part in ({"alg": "HS256"}, claims))
    return f"{signed}.{_encode(hmac.digest(TOKEN_KEY, signed.encode(), 'sha256'))}"


def _encode(data: bytes) -> str:
    return base64.urlsafe_b64encode(data).decode().rstrip("=")
