"""Sends requests from the pods of either mesh, and translates the placeholders of the recordings."""

import base64
import json
import re
import socket
import time
import uuid
from pathlib import Path

from . import Json, answer, cluster, credentials, situation
from .processes import becomes_true, wait_for
from .request import Request

LATE_HIT_SECONDS = 3


class Traffic:
    def __init__(self, directory: Path, net: str) -> None:
        self.directory = directory
        self.net = net
        self.log = directory / "hits"
        self.log.touch()
        for pod in cluster.workloads(net):
            wait_for(f"the application of {pod.name}", (directory / f"{pod.name}.sock").exists)

    def manifest(self, item: Json) -> Json:
        def content(file: re.Match[str]) -> str:
            return base64.b64encode((self.directory / file[1]).read_bytes()).decode()

        text = json.dumps(situation.manifest(item)).replace("NET.", self.net)
        return dict(json.loads(re.sub(r"FILE:([a-z.]+)", content, text)))

    def ask(self, request: Request) -> Json:
        answers = [self._ask_once(request) for _ in range(request.repeat)]
        return answers[0] if request.repeat == 1 else answer.merge(answers)

    def _ask_once(self, request: Request) -> Json:
        token = credentials.token(request.claims or {})
        values = {"NET.": self.net, "TOKEN": token}
        if request.claims:
            values["PAYLOAD"] = token.split(".")[1]
        request_id, offset = uuid.uuid4().hex, self.log.stat().st_size
        response = self._command(request.by, _replace({"id": request_id, "request": vars(request)}, values))
        # Only time can show that no mirror arrives. A busy machine gets more time for the mirrors that Istio sent.
        time.sleep(request.linger)
        expected = len(request.istio.get("backends", "").split())
        if request.linger and expected > 1:
            becomes_true(lambda: len(self._hits(request_id, offset)) >= expected, LATE_HIT_SECONDS)
        placeholders = {value: placeholder for placeholder, value in values.items()}
        hits = [_replace(hit, placeholders) for hit in self._hits(request_id, offset)]
        return answer.summarize(request, _replace(response, placeholders), hits)

    def _command(self, pod: str, command: Json) -> Json:
        with socket.socket(socket.AF_UNIX) as connection, connection.makefile() as lines:
            connection.connect(str(self.directory / f"{pod}.sock"))
            connection.sendall(json.dumps(command).encode() + b"\n")
            return dict(json.loads(lines.readline()))

    def _hits(self, request_id: str, offset: int) -> list[Json]:
        with self.log.open() as log:
            log.seek(offset)
            return [json.loads(line) for line in log if request_id in line and line.endswith("\n")]


def _replace(document: Json, replacements: dict[str, str]) -> Json:
    text = json.dumps(document)
    for old, new in replacements.items():
        text = text.replace(old, new)
    return dict(json.loads(text))
