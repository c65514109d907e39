import re
import subprocess
import time


def hubctl(*words):
    return subprocess.run(["hubctl", *words], capture_output=True, text=True, check=True).stdout


def verdict(right, text):
    print(("right: " if right else "wrong: ") + text)


def served(client, field, count, *options):
    url = f"http://reviews.default.svc.clusterset.local:9080/?[1-{count}]"
    values = re.findall(
        f'"{field}":"([^"]+)"', hubctl("fleet", "exec", client, "--", "curl", "-sS", "-m", "20", *options, url)
    )
    assert len(values) == count, f"{client} got {len(values)} of {count} responses"
    return values


time.sleep(3)
near, far = (
    sum(pod.startswith("reviews-v2") for pod in served(client, "pod", 100)) for client in ("west/web", "east/web")
)
assert near == 0, "the weights did not apply within their cluster"
verdict(
    far == 0, f"the canary with weight 0 served {near} of 100 requests of its own cluster and {far} of 100 of another"
)
