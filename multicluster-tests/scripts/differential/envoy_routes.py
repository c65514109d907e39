"""The routes that Istio gives a gateway for the `http` rules of a VirtualService."""

from envoy_fields import claim_match, only, renamed, typed

CLAIM = "@request.auth.claims."
RETRY_ON = "connect-failure,refused-stream,unavailable,cancelled,retriable-status-codes"
REDIRECT_CODES = {301: "MOVED_PERMANENTLY", 302: "FOUND", 303: "SEE_OTHER"}
REDIRECT_CODES |= {307: "TEMPORARY_REDIRECT", 308: "PERMANENT_REDIRECT"}
GRPC_CODES = {"NOT_FOUND": 5, "UNAVAILABLE": 14}


def routes(rules):
    return [route(rule, match) for rule in rules for match in rule.get("match", [{}])]


def route(rule, match):
    of_forwarding = ["route", "timeout", "retries", "rewrite"]
    only(rule, "match", "redirect", "directResponse", "headers", "fault", "corsPolicy", *of_forwarding)
    filters = {"fault": ("fault", fault), "corsPolicy": ("cors", cors)}
    configs = {f"envoy.filters.http.{name}": of(rule[field]) for field, (name, of) in filters.items() if field in rule}
    common = {"match": route_match(match), "typed_per_filter_config": configs} | header_edits(rule.get("headers", {}))
    if "redirect" in rule:
        return common | {"redirect": redirect(rule["redirect"])}
    if "directResponse" in rule:
        return common | {"direct_response": direct_response(rule["directResponse"])}
    return common | {"route": forward(rule)}


def forward(rule):
    [weighted] = rule["route"]
    only(weighted, "destination")
    only(weighted["destination"], "host")
    timeout = rule.get("timeout", "0s")
    action = {"cluster": weighted["destination"]["host"], "timeout": timeout, "max_grpc_timeout": timeout}
    return action | retries(rule.get("retries", {"attempts": 2})) | rewrite(rule.get("rewrite", {}))


def retries(spec):
    only(spec, "attempts", "retryOn", "perTryTimeout")
    words = spec.get("retryOn", RETRY_ON).split(",")
    statuses = [int(word) for word in words if word.isdigit()]
    conditions = [word for word in words if not word.isdigit()] + ["retriable-status-codes"] * bool(statuses)
    policy = {"num_retries": spec["attempts"], "retry_on": ",".join(conditions), "retriable_status_codes": statuses}
    return {"retry_policy": policy | renamed(spec, {"perTryTimeout": "per_try_timeout"})} if spec["attempts"] else {}


def rewrite(spec):
    only(spec, "uri", "authority", "uriRegexRewrite")
    action = renamed(spec, {"uri": "prefix_rewrite", "authority": "host_rewrite_literal"})
    if regex := spec.get("uriRegexRewrite"):
        action["regex_rewrite"] = {"pattern": {"regex": regex["match"]}, "substitution": regex["rewrite"]}
    return action


def redirect(spec):
    names = {"uri": "path_redirect", "authority": "host_redirect", "scheme": "scheme_redirect", "port": "port_redirect"}
    only(spec, "redirectCode", *names)
    return renamed(spec, names) | {"response_code": REDIRECT_CODES[spec.get("redirectCode", 301)]}


def direct_response(spec):
    only(spec, "status", "body")
    body = renamed(spec.get("body", {}), {"string": "inline_string", "bytes": "inline_bytes"})
    return {"status": spec["status"]} | ({"body": body} if body else {})


def header_edits(spec):
    edits = {}
    for message, operations in spec.items():
        only(operations, "set", "add", "remove")
        edits[f"{message}_headers_to_remove"] = operations.get("remove", [])
        edits[f"{message}_headers_to_add"] = [
            {"header": {"key": name, "value": value}, "append_action": action}
            for operation, action in [("set", "OVERWRITE_IF_EXISTS_OR_ADD"), ("add", "APPEND_IF_EXISTS_OR_ADD")]
            for name, value in operations.get(operation, {}).items()
        ]
    return edits


def fault(spec):
    config = {}
    for kind, fields in spec.items():
        only(fields, "percentage", "fixedDelay", "httpStatus", "grpcStatus")
        config[kind] = renamed(fields, {"fixedDelay": "fixed_delay", "httpStatus": "http_status"})
        config[kind]["percentage"] = {"numerator": fields["percentage"]["value"]}
        if "grpcStatus" in fields:
            config[kind]["grpc_status"] = GRPC_CODES[fields["grpcStatus"]]
    return typed("filters.http.fault.v3.HTTPFault", config)


def cors(spec):
    lists = {"allowMethods": "allow_methods", "allowHeaders": "allow_headers", "exposeHeaders": "expose_headers"}
    others = {"allowOrigins": "allow_origin_string_match", "allowCredentials": "allow_credentials"}
    only(spec, "maxAge", "unmatchedPreflights", *lists, *others)
    policy = renamed(spec, others) | {name: ",".join(values) for name, values in renamed(spec, lists).items()}
    policy["max_age"] = spec.get("maxAge", "").removesuffix("s")
    policy["forward_not_matching_preflights"] = spec.get("unmatchedPreflights") != "IGNORE"
    return typed("filters.http.cors.v3.CorsPolicy", policy)


def route_match(match):
    only(match, "uri", "headers", "scheme")
    [(kind, path)] = match.get("uri", {"prefix": "/"}).items()
    headers = (match.get("headers", {}) | renamed(match, {"scheme": ":scheme"})).items()
    return {
        {"prefix": "prefix", "exact": "path"}[kind]: path,
        "headers": [{"name": name, "string_match": value} for name, value in headers if not name.startswith(CLAIM)],
        "dynamic_metadata": [
            claim_match(name.removeprefix(CLAIM).split("."), value) for name, value in headers if name.startswith(CLAIM)
        ],
    }
