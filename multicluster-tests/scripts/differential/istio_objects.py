"""The Istio objects of a scenario, for an ingress gateway."""

import json

from services import FRAGILE, GRPC, PORTS

GATEWAY = {"istio": "ingressgateway"}
NETWORKING, SECURITY = "networking.istio.io/v1", "security.istio.io/v1"
# Every scenario has this many policies, so that applying it replaces all objects of the previous scenario.
POLICIES = 3
# A policy that matches no request.
NO_POLICY = {"action": "AUDIT", "rules": [{"to": [{"operation": {"ports": ["1"]}}]}]}


def manifest(version, kind, name, **members):
    return {"apiVersion": version, "kind": kind, "metadata": {"name": name, "namespace": "istio-system"}, **members}


def text(manifests):
    return "\n---\n".join(json.dumps(manifest) for manifest in manifests)


def shared(address):
    """The Gateway, a ServiceEntry for each server, and one DestinationRule."""
    tls = {"mode": "MUTUAL", "credentialName": "shop"}
    servers = [
        {"port": {"number": 80, "name": "http", "protocol": "HTTP"}, "hosts": ["*"]},
        {"port": {"number": 443, "name": "https", "protocol": "HTTPS"}, "hosts": ["*"], "tls": tls},
    ]
    manifests = [manifest(NETWORKING, "Gateway", "shop", spec={"selector": GATEWAY, "servers": servers})]
    for name, number in PORTS.items():
        port = {"number": number, "name": "port", "protocol": "GRPC" if name in GRPC else "HTTP"}
        spec = {"hosts": [f"{name}.test"], "ports": [port], "resolution": "STATIC", "endpoints": [{"address": address}]}
        manifests.append(manifest(NETWORKING, "ServiceEntry", name, spec=spec))
    outliers = {"consecutive5xxErrors": 1, "maxEjectionPercent": 100}
    spec = {"host": f"{FRAGILE}.test", "trafficPolicy": {"outlierDetection": outliers}}
    return text([*manifests, manifest(NETWORKING, "DestinationRule", FRAGILE, spec=spec)])


def of_scenario(scenario):
    selector = {"selector": {"matchLabels": GATEWAY}}
    providers = [{"name": "login"} | scenario["provider"]] if "provider" in scenario else []
    topology = {"numTrustedProxies": scenario["numTrustedProxies"]}
    mesh = {"extensionProviders": providers, "defaultConfig": {"gatewayTopology": topology}}
    routes = {"hosts": ["*"], "gateways": ["shop"], "http": scenario["http"]}
    manifests = [
        manifest("v1", "ConfigMap", "istio", data={"mesh": json.dumps(mesh)}),
        manifest(NETWORKING, "VirtualService", "shop", spec=routes),
        manifest(SECURITY, "RequestAuthentication", "tokens", spec=selector | {"jwtRules": scenario["jwtRules"]}),
    ]
    policies = scenario["policies"]
    assert len(policies) <= POLICIES, f"{scenario['name']}: raise POLICIES"
    for index, policy in enumerate(policies + [NO_POLICY] * (POLICIES - len(policies))):
        provider = {"provider": {"name": "login"}} if policy["action"] == "CUSTOM" else {}
        manifests.append(
            manifest(SECURITY, "AuthorizationPolicy", f"policy-{index}", spec=selector | provider | policy)
        )
    return text(manifests)
