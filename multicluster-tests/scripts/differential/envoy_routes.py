"""The routes that Istio gives a gateway for the `http` rules of a VirtualService."""

from envoy_fields import claim_match, only

CLAIM = "@request.auth.claims."


def routes(rules):
    return [route(rule, match) for rule in rules for match in rule.get("match", [{}])]


def route(rule, match):
    only(rule, "match", "route")
    [weighted] = rule["route"]
    only(weighted, "destination")
    only(weighted["destination"], "host")
    return {"match": route_match(match), "route": {"cluster": weighted["destination"]["host"], "timeout": "0s"}}


def route_match(match):
    only(match, "uri", "headers")
    [(kind, path)] = match.get("uri", {"prefix": "/"}).items()
    headers = match.get("headers", {}).items()
    return {
        {"prefix": "prefix", "exact": "path"}[kind]: path,
        "headers": [{"name": name, "string_match": value} for name, value in headers if not name.startswith(CLAIM)],
        "dynamic_metadata": [
            claim_match(name.removeprefix(CLAIM).split("."), value) for name, value in headers if name.startswith(CLAIM)
        ],
    }
