import sys
import time

import mesh

try:
    pods = ["west/db-1", "east/db-1"]
    mesh.ipv4_only("east/web-1")
    for pod in pods:
        mesh.export(pod.split("/")[0], ["db-1"], {"postgres": 5432}, publish_not_ready=True)
    servers = [mesh.start(pod, sys.executable, f"{mesh.HERE}/server.py") for pod in pods]

    def psql(hosts, more=""):
        return mesh.run(
            "east/web-1",
            "psql",
            "-XAt",
            f"host={','.join(map(mesh.name, hosts))} user=app connect_timeout=3 {more}",
            "-c",
            "\\echo logged in",
        )

    for pod in pods:
        mesh.until(f"a login at {pod}", lambda pod=pod: "logged in" in psql([pod]))
    mesh.stop(servers[0])
    mesh.export("west", ["db-1"], {"postgres": 5432}, unready=["db-1"], publish_not_ready=True)
    time.sleep(8)
    psql(pods)
    time.sleep(7)
    said = [psql(pods) for _ in range(5)]
    # A client that requires TLS cannot be told. After its first attempt it is left to its timeout, and so gets further.
    strict = [psql(pods, "sslmode=require") for _ in range(2)]
    assert "timeout expired" in strict[1] and mesh.name(pods[1]) in strict[1], strict
    failed = [text for text in said if "logged in" not in text]
    why = f" ({failed[0].splitlines()[0].split('failed: ')[-1]})" if failed else ""
    print(
        f"{'wrong' if failed else 'right'}: 15 s after the first server crashed and stopped serving, {len(failed)} of 5 logins with both hosts failed{why}"
    )
finally:
    mesh.stop_all()
