"""The services that scenarios can name, as `<name>.test`. peers.py serves them on one address."""

PORTS = {
    "app": 8000,
    "other": 8001,
    "keys": 8002,
    "http-authorizer": 8003,
    "grpc-authorizer": 8004,
    # Accepts connections and never responds.
    "silent": 8005,
    "silent-grpc": 8005,
    # Nothing listens.
    "closed-http": 8006,
    "closed-grpc": 8007,
    "grpc-app": 8008,
    "fragile": 8009,
    "http2": 8010,
    "tls": 8011,
    "tls-http2": 8012,
    "tls-other-name": 8011,
}
GRPC = ["grpc-authorizer", "silent-grpc", "closed-grpc", "grpc-app"]
HTTP2 = ["http2", "tls-http2"]
# The proxies originate TLS to these services, and expect these names. The servers' certificate is for shop.test.
TLS = {"tls": "shop.test", "tls-http2": "shop.test", "tls-other-name": "other.test"}
# Outlier detection ejects this service at its first failure.
FRAGILE = "fragile"
