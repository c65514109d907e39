"""Istio's agent with Envoy, as a sidecar or a gateway."""

import json
import re

from ..cluster import Pod
from ..processes import run
from . import istiod
from .kubernetes import injected_labels
from .programs import Programs
from .sandbox import Sandbox, inside
from .web import Server

USER = 1337
CAPTURE = f"istio-iptables -p 15001 -z 15006 -u {USER} -m REDIRECT -i * -b * -d 15090,15021,15020"


class Proxy:
    def __init__(self, sandbox: Sandbox, programs: Programs, pod: Pod, token: str, root_certificate: str) -> None:
        self.name = f"{pod.name}-proxy"
        self.health = Server(f"{pod.address}:15021")
        self.metrics = Server(f"{pod.address}:15090")
        home = sandbox.home(self.name)
        files = {
            "var/run/secrets/tokens/istio-token": token,
            "var/run/secrets/istio/root-cert.pem": root_certificate,
            "etc/istio/pod/labels": "".join(f'{key}="{value}"\n' for key, value in injected_labels(pod).items()),
        }
        for path, content in files.items():
            (home / path).parent.mkdir(parents=True)
            (home / path).write_text(content)
        (home / "etc/istio/proxy").mkdir()
        run("chown", "-R", f"{USER}:{USER}", home)

        agent = sandbox.share(programs.pilot_agent)
        if pod.proxy == "sidecar":
            run(*inside(pod), "env", "CLOUD_PLATFORM=none", agent, *CAPTURE.split())
        as_user = ["setpriv", f"--reuid={USER}", f"--regid={USER}", "--clear-groups"]
        command = [agent, "proxy", str(pod.proxy), "--domain", f"{pod.namespace}.svc.cluster.local"]
        sandbox.start(self.name, inside(pod) + as_user + command, _environment(sandbox, programs, pod))

    def is_ready(self) -> bool:
        return self.health.get("/healthz/ready") is not None

    def is_settled(self) -> bool:
        """Pooled connections keep their old policies until their listener has drained."""
        gauges = self.metrics.get("/stats/prometheus?type=Gauges&filter=_manager.*(warming|draining)")
        return set(re.findall(r"^envoy_\S+ (\d+)$", gauges, re.MULTILINE)) == {"0"}


def _environment(sandbox: Sandbox, programs: Programs, pod: Pod) -> dict[str, str]:
    config = {
        "discoveryAddress": f"{istiod.HOST}:15012",
        "binaryPath": sandbox.share(programs.envoy),
        "proxyBootstrapTemplatePath": sandbox.share(programs.bootstrap),
        "concurrency": 1,
        "drainDuration": "1s",
    }
    return {
        "POD_NAME": pod.name,
        "POD_NAMESPACE": pod.namespace,
        "INSTANCE_IP": pod.address,
        "SERVICE_ACCOUNT": pod.account,
        "ISTIO_META_CLUSTER_ID": "Kubernetes",
        "PEER_METADATA_DISCOVERY": "false",
        "PROXY_CONFIG": json.dumps(config),
    }
