"""Prepares the differential test: prepare.py <address of the servers> <directory> <directory of certificates>.

Reads the table from <directory>/table.json. Writes the key server's files, envoy.json, and plan.json, which has the
objects for Isthmus and the requests of each scenario. Envoy serves each scenario on its own address.
"""

import ipaddress
import json
import pathlib
import re
import sys

import credentials
import envoy_gateway
import istio_objects
from envoy_fields import only
from services import PORTS

address, directory, certificates = sys.argv[1], pathlib.Path(sys.argv[2]), sys.argv[3]
KEY_SERVER = f"http://keys.test:{PORTS['keys']}"
DEFAULTS = {"jwtRules": [], "policies": [], "numTrustedProxies": 0, "proxyProtocol": False, "httpsRedirect": False}
DEFAULTS |= {"http": [{"route": [{"destination": {"host": "app.test"}}]}]}
REQUEST = ["method", "path", "headers", "body", "http2", "tls", "connection", "pauseMs", "preamble"]
CONNECTIONS = ["slow", "aborted", "reused"]


def substitute(value, lookup):
    """Replaces each `${name}` in the texts of a document."""
    if isinstance(value, str):
        return re.sub(r"\$\{(.*?)}", lambda found: lookup(found[1]), value)
    if isinstance(value, list):
        return [substitute(element, lookup) for element in value]
    if isinstance(value, dict):
        return {name: substitute(member, lookup) for name, member in value.items()}
    return value


def variants(request):
    """The requests that an entry of the table stands for."""
    if request.pop("grpc", False):
        call = {"method": "POST", "path": "/shop.Cart/Get", "http2": True, "body": f"@{directory}/message"}
        headers = ["content-type: application/grpc", "te: trailers", *request.get("headers", [])]
        return [call | request | {"headers": headers}]
    if request.get("connection") != "all":
        return [request]
    request = {"method": "POST", "body": "an upload"} | request | {"connection": None}
    return [request, *(request | {"name": f"{request['name']}, {kind}", "connection": kind} for kind in CONNECTIONS)]


def with_tokens(request):
    """`${token}` and `${otherToken}` are described by the members of these names, and are valid by default."""
    only(request, "name", "status", "differs", "authorizer", "application", *REQUEST, "token", "otherToken")
    tokens = {name: credentials.token(**request.pop(name, {})) for name in ["token", "otherToken"]}
    return substitute(request, tokens.__getitem__)


def fetch_keys(uri, issuer):
    """What the key server has for a jwksUri, or else for an issuer. None for another server."""
    server, _, name = (uri or f"{issuer}/rsa").rpartition("/")
    return credentials.key_set(name) if server == KEY_SERVER else None


(directory / "message").write_bytes(b"\0\0\0\0\2hi")
(directory / "keys").mkdir()
for name in credentials.KEY_SETS:
    (directory / "keys" / name).write_text(credentials.key_set(name))
configuration = {"issuer": KEY_SERVER, "jwks_uri": f"{KEY_SERVER}/rsa"}
(directory / "keys" / "openid-configuration").write_text(json.dumps(configuration))

scenarios, listeners = [], []
for index, scenario in enumerate(json.loads((directory / "table.json").read_text()), start=1):
    only(scenario, "name", "requests", "provider", *DEFAULTS)
    requests = [with_tokens(request) for entry in scenario.pop("requests") for request in variants(entry)]
    scenario = substitute(DEFAULTS | scenario, lambda name: credentials.key_set(name.removeprefix("keys.")))
    for provider in scenario.get("provider", {}).values():
        provider["port"] = PORTS[provider["service"].removesuffix(".test")]
    envoy = str(ipaddress.ip_address(address) + index)
    listeners += envoy_gateway.listeners(scenario, envoy, certificates, fetch_keys)
    objects = istio_objects.of_scenario(scenario)
    scenarios.append({"name": scenario["name"], "envoy": envoy, "objects": objects, "requests": requests})

resources = {"listeners": listeners, "clusters": envoy_gateway.clusters(address, certificates)}
(directory / "envoy.json").write_text(json.dumps({"static_resources": resources}))
# With the Gateway among the first objects, its ports are open before the first scenario.
shared = "\n---\n".join([istio_objects.shared(address), json.dumps(istio_objects.gateway(DEFAULTS))])
(directory / "plan.json").write_text(json.dumps({"objects": shared, "scenarios": scenarios}))
