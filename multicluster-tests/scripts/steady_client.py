"""Repeats one operation of a real client: steady_client.py grpcio|libpq|minio <target>.

Prints "<began> <ended> ok|failed" for each. The timeouts are those of a careful user who has no mesh.
"""

import subprocess
import sys
import time

import grpc

kind, target = sys.argv[1:]


def succeeds(*command):
    return subprocess.run(command, stdout=subprocess.DEVNULL, check=False).returncode == 0


def grpc_caller():
    options = {
        "grpc.lb_policy_name": "round_robin",
        "grpc.enable_http_proxy": 0,
        "grpc.keepalive_time_ms": 10_000,
        "grpc.keepalive_timeout_ms": 5_000,
        "grpc.http2.ping_timeout_ms": 5_000,
    }
    unary = grpc.insecure_channel(target, list(options.items())).unary_unary("/test.Echo/Unary")
    return lambda: unary.future(b"hello", timeout=2).exception() is None


def libpq_client():
    settings = f"host={target} user=test dbname=postgres connect_timeout=5"
    return lambda: succeeds("psql", "-XAt", settings, "-c", "select 1")


def minio_writer():
    put = ["curl", "-fsS", "--noproxy", "*", "-m", "60", "-X", "PUT", "-H", "x-amz-content-sha256: UNSIGNED-PAYLOAD"]
    put += ["--aws-sigv4", "aws:amz:us-east-1:s3", "--user", "minioadmin:minioadmin"]
    bucket = f"http://{target}:9000/bucket"
    while not succeeds(*put, bucket) and not succeeds(*put, "--data", "content", f"{bucket}/first"):
        time.sleep(1)
    return lambda: succeeds(*put, "--data", "content", f"{bucket}/{time.time_ns()}")


operation = {"grpcio": grpc_caller, "libpq": libpq_client, "minio": minio_writer}[kind]()
while True:
    began = time.time()
    outcome = "ok" if operation() else "failed"
    print(began, time.time(), outcome, flush=True)
    time.sleep(0.1 if kind == "grpcio" else 0.3)
