"""The Istio objects of a scenario, for an ingress gateway."""

import json

from services import FRAGILE, GRPC, HTTP2, PORTS, TLS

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


def gateway(scenario):
    redirect = {"httpsRedirect": True} if scenario["httpsRedirect"] else {}
    tls = {"mode": "MUTUAL", "credentialName": "shop"} | redirect
    plain = {"port": {"number": 80, "name": "http", "protocol": "HTTP"}, "hosts": ["*"]}
    servers = [
        plain | ({"tls": redirect} if redirect else {}),
        {"port": {"number": 443, "name": "https", "protocol": "HTTPS"}, "hosts": ["*"], "tls": tls},
    ]
    return manifest(NETWORKING, "Gateway", "shop", spec={"selector": GATEWAY, "servers": servers})


def shared(address):
    """A ServiceEntry for each server, and the DestinationRules."""
    manifests = []
    for name, expected in TLS.items():
        tls = {"mode": "SIMPLE", "credentialName": "shop", "sni": expected, "subjectAltNames": [expected]}
        spec = {"host": f"{name}.test", "trafficPolicy": {"tls": tls}}
        manifests.append(manifest(NETWORKING, "DestinationRule", name, spec=spec))
    for name, number in PORTS.items():
        protocol = "GRPC" if name in GRPC else "HTTP2" if name in HTTP2 else "HTTP"
        port = {"number": number, "name": "port", "protocol": protocol}
        spec = {"hosts": [f"{name}.test"], "ports": [port], "resolution": "STATIC", "endpoints": [{"address": address}]}
        manifests.append(manifest(NETWORKING, "ServiceEntry", name, spec=spec))
    outliers = {"consecutive5xxErrors": 1, "maxEjectionPercent": 100}
    spec = {"host": f"{FRAGILE}.test", "trafficPolicy": {"outlierDetection": outliers}}
    return text([*manifests, manifest(NETWORKING, "DestinationRule", FRAGILE, spec=spec)])


def of_scenario(scenario):
    selector = {"selector": {"matchLabels": GATEWAY}}
    providers = [{"name": "login"} | scenario["provider"]] if "provider" in scenario else []
    topology = {"numTrustedProxies": scenario["numTrustedProxies"]}
    topology |= {"proxyProtocol": {}} if scenario["proxyProtocol"] else {}
    mesh = {"extensionProviders": providers, "defaultConfig": {"gatewayTopology": topology}}
    routes = {"hosts": ["*"], "gateways": ["shop"], "http": scenario["http"]}
    manifests = [
        gateway(scenario),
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
