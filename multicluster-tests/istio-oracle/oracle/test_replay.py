"""Checks that a replay fails when it should. `run.sh test` runs these tests, which need no fleet."""

import tempfile
from pathlib import Path
from unittest import TestCase

from . import Failure, Json, explanations, situation
from .answer import summarize
from .explanations import Pin
from .fleet import Observation
from .generator import generate
from .replay import problems
from .request import Request

ISTIO: Json = {"status": 200, "backends": "v1:8080", "mtls": True}
REQUEST = Request("web", "http://one/", "10.250.1.102:80", headers=["x-a: 1", "x-b: 2"], istio=ISTIO)
SITUATION = situation.Situation("example", [], [REQUEST])


def problems_of(answer: Json, *pinned: Json) -> list[str]:
    return problems(SITUATION, Observation([answer]), [Pin("kept/a.yaml", "example", 1, it) for it in pinned])


class Replay(TestCase):
    def file(self, text: str) -> Path:
        path = Path(self.enterContext(tempfile.TemporaryDirectory()), "a.yaml")
        path.write_text(text)
        return path

    def test_a_printed_difference_is_a_valid_explanation(self) -> None:
        [line] = problems_of({"status": 403})
        [pin] = explanations.read(self.file(f"kept: Mirrors\nrequests:\n{line}"), {"Mirrors"})
        self.assertEqual(problems_of({"status": 403}, pin.isthmus), [])
        self.assertNotEqual(problems_of({"status": 503}, pin.isthmus), [])

    def test_an_explanation_covers_only_its_fields(self) -> None:
        [line] = problems_of({"status": 200, "backends": "v1:8080", "host": "x"}, {"host": "x"})
        self.assertIn("{mtls: null}", line)

    def test_an_explanation_without_a_difference_is_stale(self) -> None:
        [line] = problems_of(ISTIO, {"host": "x"})
        self.assertIn("stale: kept/a.yaml", line)

    def test_an_explanation_needs_its_topic_and_its_request(self) -> None:
        file = self.file("kept: Mirrors\nrequests: [{situation: example, request: 2, isthmus: {host: x}}]")
        with self.assertRaisesRegex(Failure, "unknown topic"):
            explanations.read(file, {"Retries"})
        with self.assertRaisesRegex(Failure, "is not recorded"):
            explanations.require_recorded(explanations.read(file, {"Mirrors"}), [SITUATION])

    def test_isthmus_may_reject_only_what_istio_rejects(self) -> None:
        item: Json = {"kind": "Sidecar", "namespace": "shop", "name": "a"}
        seen = Observation([ISTIO], rejected=[item, item | {"name": "b", "rejected": True}])
        self.assertEqual(problems(SITUATION, seen, []), ["rejected: Sidecar shop/a, which Istio accepts"])

    def test_an_answer_has_only_what_the_mesh_changed(self) -> None:
        headers = [("host", "one"), ("x-a", "1"), ("x-request-id", "1")]
        hit = {"at": "v1:8080", "proto": "h1", "method": "GET", "path": "/new", "headers": headers}
        expected = {"status": 200, "backends": "v1:8080", "path": "/new", "request.x-b": "(removed)"}
        self.assertEqual(summarize(REQUEST, {"status": 200}, [hit]), expected)

    def test_generated_situations_are_read_as_written(self) -> None:
        generated = [generate(seed) for seed in range(20)]
        self.assertEqual(situation.read(self.file(situation.to_yaml(generated))), generated)
