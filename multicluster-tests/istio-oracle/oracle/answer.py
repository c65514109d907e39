"""Reduces what the client and the backends saw to the fields that are compared."""

import re
from collections.abc import Iterable, Sequence

from . import Json
from .request import Request

# The fields that decide whether a request counts as "the same status and backend".
OUTCOME = ("status", "backends")
REMOVED = "(removed)"

# The headers of the test itself, of framing, and the diagnostic that Isthmus adds to its own errors.
IGNORED = re.compile(
    r"request\.(host|x-id|x-do|content-length|transfer-encoding)"
    r"|response\.(x-isthmus-denial|date|connection|content-length|transfer-encoding)"
)
# Proxies set these headers on almost every request, so only requests about them compare them.
PROXY_HEADERS = re.compile(
    r"request\.(x-envoy-.*|x-request-id|x-forwarded-(for|proto|client-cert))|response\.(x-envoy-.*|server)"
)
VOLATILE = [
    (re.compile(r"[0-9a-f]{8}(-[0-9a-f]{4}){3}-[0-9a-f]{12}"), "UUID"),
    (re.compile(r"\b[0-9a-f]{64}\b"), "SHA256"),
    (re.compile(r'"-----BEGIN[^"]*"'), "PEM"),
    (re.compile(r'="[0-9a-f]{12,16}"'), "=RANDOM"),
    # Each cluster of a fleet has a trust domain, for which Istio's default is an alias.
    (re.compile(r"spiffe://east\.demo/"), "spiffe://cluster.local/"),
]


def summarize(request: Request, response: Json, hits: list[Json]) -> Json:
    """`response` is the client's report, and `hits` has a report for each request that reached a backend."""
    answer = {"status": response["status"]}
    if hits:
        hits = sorted(hits, key=lambda hit: hit["at"])
        answer["backends"] = " ".join(hit["at"] for hit in hits)
        answer |= _at_backend(request, hits[-1])
    sent = (request.server or {}).get("headers", []) if hits else []
    answer |= _changed_headers(request, "response", sent, response.get("headers", []))
    if "body" in request.compare:
        answer["body"] = response.get("body", "")
    return answer


def merge(answers: list[Json]) -> Json:
    """The answer to a repeated request: the distinct statuses and backends."""
    statuses = sorted({str(answer["status"]) for answer in answers})
    backends = sorted({backend for answer in answers for backend in answer.get("backends", "").split()})
    merged = {"status": answers[0]["status"] if len(statuses) == 1 else " ".join(statuses)}
    return merged | ({"backends": " ".join(backends)} if backends else {})


def difference(istio: Json, isthmus: Json) -> Json:
    """The values of Isthmus in the fields that differ. After a different outcome, the other fields mean nothing."""
    if any(istio.get(key) != isthmus.get(key) for key in OUTCOME):
        return {key: isthmus.get(key) for key in OUTCOME}
    return {key: isthmus.get(key) for key in istio | isthmus if istio.get(key) != isthmus.get(key)}


def _at_backend(request: Request, hit: Json) -> Json:
    seen: Json = {key: hit[key] for key in ("tls", "proxy") if key in hit}
    if "headers" not in hit:
        return seen
    headers = _by_name(hit["headers"])
    if "By=spiffe://" in headers.get("x-forwarded-client-cert", ""):
        seen["mtls"] = True
    received = hit | {"host": headers.get("host", "")}
    defaults = {"proto": "h1", "method": request.method, "host": request.host, "path": request.path}
    seen |= {key: received[key] for key, default in defaults.items() if received[key] != default}
    return seen | _changed_headers(request, "request", request.header_pairs(), hit["headers"])


def _changed_headers(
    request: Request, direction: str, sent: Iterable[Sequence[str]], received: Iterable[Sequence[str]]
) -> Json:
    before, after = _by_name(sent), _by_name(received)
    return {
        f"{direction}.{name}": _stable(name, after[name]) if name in after else REMOVED
        for name in sorted(before | after)
        if before.get(name) != after.get(name) and _is_compared(request, f"{direction}.{name}")
    }


def _is_compared(request: Request, key: str) -> bool:
    if key == "response.content-type":
        return "body" in request.compare
    if PROXY_HEADERS.fullmatch(key):
        return "proxy-headers" in request.compare
    return not IGNORED.fullmatch(key)


def _by_name(pairs: Iterable[Sequence[str]]) -> dict[str, str]:
    """Joins repeated headers with `|`, to tell them from one header with commas."""
    values: dict[str, list[str]] = {}
    for name, value in pairs:
        values.setdefault(name.lower(), []).append(value)
    return {name: "|".join(lines) for name, lines in values.items()}


def _stable(name: str, value: str) -> str:
    if name == "x-envoy-upstream-service-time":
        return "MILLISECONDS"
    for pattern, placeholder in VOLATILE:
        value = pattern.sub(placeholder, value)
    return value
