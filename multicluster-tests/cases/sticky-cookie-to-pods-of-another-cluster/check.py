import itertools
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
near, far = (served(client, "pod", 60, "-b", "session=one") for client in ("west/web", "east/web"))
assert len(set(near)) == 1, "the session was not sticky within its cluster"
changes = sum(a != b for a, b in itertools.pairwise(far))
verdict(
    changes == 0,
    f"60 requests of one session from another cluster reached {len(set(far))} pods and changed pod {changes} times",
)
