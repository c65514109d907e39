import statistics
import time

import ingress

pods = [f"127.0.{20 + number // 250}.{1 + number % 250}" for number in range(1000)]
services = {"small": pods[:2], "large": pods}
for name in services:
    ingress.add(
        "networking.istio.io/v1",
        "DestinationRule",
        name,
        spec={"host": name, "trafficPolicy": {"loadBalancer": {"consistentHash": {"httpHeaderName": "x-user"}}}},
    )
ingress.publish(services, ingress.serve(pods))
client = ingress.client()


def cpu_for(service):
    clock = (~ingress.pid << 3) | 2  # The gateway's CPU time, as from clock_getcpuclockid(3).
    before = time.clock_gettime(clock)
    for _ in range(40):
        ingress.get(client, service)
    return time.clock_gettime(clock) - before


ratio = statistics.median(cpu_for("large") / cpu_for("small") for _ in range(21))
print(
    f"{'right' if ratio < 1.2 else 'wrong'}: a request to 1,000 pods takes {ratio:.2f} times the gateway's CPU of one to 2 pods"
)
