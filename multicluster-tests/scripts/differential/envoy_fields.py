"""What the translations from Istio's fields to Envoy's share."""


def typed(name, config):
    return {"@type": f"type.googleapis.com/envoy.extensions.{name}"} | config


def http_filter(name, message, config):
    return {"name": f"envoy.filters.http.{name}", "typed_config": typed(f"filters.http.{name}.v3.{message}", config)}


def only(spec, *known):
    """Fails for a field that is not translated: otherwise Envoy would run another configuration than Isthmus."""
    unknown = set(spec) - set(known)
    assert not unknown, f"{sorted(unknown)} must be translated for Envoy"


def renamed(spec, names):
    return {envoy: spec[istio] for istio, envoy in names.items() if istio in spec}


def string_match(value):
    """Istio's values with a star at one end."""
    if value == "*":
        return {"safe_regex": {"regex": ".+"}}
    if value.startswith("*"):
        return {"suffix": value[1:]}
    return {"prefix": value[:-1]} if value.endswith("*") else {"exact": value}


def claim_match(path, matcher):
    """Matches a claim of the verified token that is a text, or a list that contains the text."""
    text = {"string_match": matcher}
    return {
        "filter": "envoy.filters.http.jwt_authn",
        "path": [{"key": key} for key in ["payload", *path]],
        "value": {"or_match": {"value_matchers": [text, {"list_match": {"one_of": text}}]}},
    }
