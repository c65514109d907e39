"""The HTTP filters that Istio gives a gateway for RequestAuthentications, AuthorizationPolicies and authorizers."""

import re

from envoy_fields import claim_match, http_filter, only, renamed, string_match


def filters(scenario, fetch_keys):
    """In Istio's order. `fetch_keys` takes the place of Istio's control plane, which fetches keys for the proxy."""
    with_action = lambda action: [policy for policy in scenario["policies"] if policy["action"] == action]
    chain = []
    if custom := with_action("CUSTOM"):
        # The policies only mark the request, and the mark enables the authorizer.
        marks = {"shadow_rules": rbac("DENY", custom), "shadow_rules_stat_prefix": "istio_ext_authz_"}
        chain += [http_filter("rbac", "RBAC", marks), http_filter("ext_authz", "ExtAuthz", ext_authz(scenario))]
    if scenario["jwtRules"]:
        chain.append(http_filter("jwt_authn", "JwtAuthentication", jwt_authn(scenario["jwtRules"], fetch_keys)))
    for action in ["DENY", "ALLOW"]:
        if policies := with_action(action):
            chain.append(http_filter("rbac", "RBAC", {"rules": rbac(action, policies)}))
    return chain


def rbac(action, policies):
    rules = [rule for policy in policies for rule in policy["rules"]]
    return {"action": action, "policies": {f"istio-ext-authz-{at}": rbac_policy(rule) for at, rule in enumerate(rules)}}


def rbac_policy(rule):
    only(rule, "from", "to", "when")
    any_of = lambda ids: {"or_ids": {"ids": ids}}
    conditions = [{"any": True}]
    for side, member in [("from", "source"), ("to", "operation")]:
        if side in rule:
            fields = [[field_match(*field) for field in entry[member].items()] for entry in rule[side]]
            conditions.append(any_of([{"and_ids": {"ids": matches}} for matches in fields]))
    for when in rule.get("when", []):
        if "values" in when:
            conditions.append(any_of([value_match(when["key"], value) for value in when["values"]]))
        if "notValues" in when:
            conditions.append({"not_id": any_of([value_match(when["key"], value) for value in when["notValues"]])})
    return {"permissions": [{"any": True}], "principals": [{"and_ids": {"ids": conditions}}]}


def field_match(field, values):
    if field.startswith("not"):
        return {"not_id": field_match(field[3].lower() + field[4:], values)}
    return {"or_ids": {"ids": [value_match(field, value) for value in values]}}


def value_match(key, value):
    claim = lambda path, value: {"metadata": claim_match(path, string_match(value))}
    if key == "paths":
        return {"url_path": {"path": string_match(value)}}
    if kind := {"ipBlocks": "direct_remote_ip", "remoteIpBlocks": "remote_ip"}.get(key):
        address, length = value.split("/")
        return {kind: {"address_prefix": address, "prefix_len": int(length)}}
    if key == "requestPrincipals":
        issuer, subject = ("*", "*") if value == "*" else value.rsplit("/", 1)
        return {"and_ids": {"ids": [claim(["iss"], issuer), claim(["sub"], subject)]}}
    path = re.findall(r"\[(.*?)]", key)
    if key.startswith("request.auth.claims["):
        return claim(path, value)
    assert key.startswith("request.headers["), f"{key} must be translated for Envoy"
    return {
        "header": {"name": path[0]}
        | ({"present_match": True} if value == "*" else {"string_match": string_match(value)})
    }


COMMON = ["service", "port", "timeout", "failOpen", "statusOnError", "includeRequestBodyInCheck", "clearRouteCache"]
BODY = {"maxRequestBytes": "max_request_bytes", "allowPartialMessage": "allow_partial_message"}
BODY |= {"packAsBytes": "pack_as_bytes"}
RESPONSE_LISTS = {
    "headersToUpstreamOnAllow": "allowed_upstream_headers",
    "headersToDownstreamOnDeny": "allowed_client_headers",
    "headersToDownstreamOnAllow": "allowed_client_headers_on_success",
}
REQUEST_LISTS = ["includeRequestHeadersInCheck", "includeHeadersInCheck"]


def ext_authz(scenario):
    [(kind, provider)] = scenario["provider"].items()
    mark = {"path": [{"key": "istio_ext_authz_shadow_effective_policy_id"}], "filter": "envoy.filters.http.rbac"}
    config = {"filter_enabled_metadata": mark | {"value": {"string_match": {"prefix": "istio-ext-authz"}}}}
    config |= renamed(provider, {"failOpen": "failure_mode_allow", "clearRouteCache": "clear_route_cache"})
    if "statusOnError" in provider:
        config["status_on_error"] = {"code": int(provider["statusOnError"])}
    if body := provider.get("includeRequestBodyInCheck"):
        only(body, *BODY)
        config["with_request_body"] = renamed(body, BODY)
    cluster, timeout = provider["service"], provider.get("timeout", "600s")
    if kind == "envoyExtAuthzGrpc":
        only(provider, *COMMON)
        return config | {"grpc_service": {"envoy_grpc": {"cluster_name": cluster}, "timeout": timeout}}
    only(provider, *COMMON, *RESPONSE_LISTS, *REQUEST_LISTS, "pathPrefix", "includeAdditionalHeadersInCheck")
    patterns = lambda names: {"patterns": [string_match(name) | {"ignore_case": True} for name in names]}
    if included := next((provider[field] for field in REQUEST_LISTS if field in provider), None):
        config["allowed_headers"] = patterns(included)
    added = sorted(provider.get("includeAdditionalHeadersInCheck", {}).items())
    service = {
        "server_uri": {"uri": f"http://{cluster}", "cluster": cluster, "timeout": timeout},
        "path_prefix": provider.get("pathPrefix", ""),
        "authorization_request": {"headers_to_add": [{"key": key, "value": value} for key, value in added]},
        "authorization_response": {name: patterns(names) for name, names in renamed(provider, RESPONSE_LISTS).items()},
    }
    return config | {"http_service": service}


RULE = {"issuer": "issuer", "audiences": "audiences", "fromParams": "from_params", "fromCookies": "from_cookies"}
RULE |= {"forwardOriginalToken": "forward", "outputPayloadToHeader": "forward_payload_header"}
OTHER_RULE_FIELDS = ["jwks", "jwksUri", "jwks_uri", "timeout", "fromHeaders", "outputClaimToHeaders"]
OTHER_RULE_FIELDS += ["spaceDelimitedClaims", "presence"]


def jwt_authn(rules, fetch_keys):
    rules = {f"origins-{at}": rule for at, rule in enumerate(sorted(rules, key=lambda rule: rule.get("issuer", "")))}
    any_of = lambda requirements: {"requires_any": {"requirements": requirements}}
    all_of = lambda requirements: {"requires_all": {"requirements": requirements}}
    valid = [{"provider_name": name} for name in rules]
    valid_or_missing = [any_of([provider, {"allow_missing": {}}]) for provider in valid]
    requires = valid_or_missing[0] if len(rules) == 1 else any_of([*valid, all_of(valid_or_missing)])
    if required := [{"provider_name": name} for name, rule in rules.items() if rule.get("presence") == "REQUIRED"]:
        assert len(rules) == 1, "presence is translated for a single rule only"
        requires = required[0]
    return {
        "providers": {name: jwt_provider(rule, fetch_keys) for name, rule in rules.items()},
        "rules": [{"match": {"prefix": "/"}, "requires": requires}],
        "bypass_cors_preflight": True,
    }


def jwt_provider(rule, fetch_keys):
    only(rule, *RULE, *OTHER_RULE_FIELDS)
    lists = ["scope", "permission", *rule.get("spaceDelimitedClaims", [])]
    locations, claims = rule.get("fromHeaders", []), rule.get("outputClaimToHeaders", [])
    provider = renamed(rule, RULE) | {
        "payload_in_metadata": "payload",
        "normalize_payload_in_metadata": {"space_delimited_claims": lists},
        "clear_route_cache": True,
        "from_headers": [renamed(header, {"name": "name", "prefix": "value_prefix"}) for header in locations],
        "claim_to_headers": [renamed(pair, {"header": "header_name", "claim": "claim_name"}) for pair in claims],
    }
    uri = rule.get("jwksUri") or rule.get("jwks_uri")
    if keys := rule.get("jwks") or fetch_keys(uri, rule.get("issuer")):
        return provider | {"local_jwks": {"inline_string": keys}}
    # Istio's control plane cannot fetch these keys, so Envoy tries, as with PILOT_JWT_ENABLE_REMOTE_JWKS.
    server = {"uri": uri, "cluster": re.match(r"http://([^:/]+)", uri)[1], "timeout": rule.get("timeout", "5s")}
    return provider | {"remote_jwks": {"http_uri": server}}
