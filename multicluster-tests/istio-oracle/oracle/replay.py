"""Compares the answers of Isthmus with the recordings and the explanations."""

from collections.abc import Callable

from . import Json
from .answer import OUTCOME, difference
from .explanations import Pin
from .fleet import Observation
from .request import Request
from .situation import Situation, describe
from .yaml_files import one_line


def replay(situations: list[Situation], pins: list[Pin], observe: Callable[[Situation], Observation]) -> bool:
    """Prints the problems and the totals. Returns whether there was no problem."""
    failed = same_situations = same_requests = 0
    for situation in situations:
        seen = observe(situation)
        pairs = zip(situation.requests, seen.answers, strict=True)
        same = ["status" not in difference(request.istio, answer) for request, answer in pairs]
        same_situations += all(same)
        same_requests += sum(same)
        if found := problems(situation, seen, pins):
            failed += 1
            print(f"## {situation.name}", *(f"# {finding}" for finding in seen.findings), *found, sep="\n")
    requests = sum(len(situation.requests) for situation in situations)
    print(
        f"same status and backend: {same_situations} of {len(situations)} situations,",
        f"{same_requests} of {requests} requests",
    )
    if failed:
        print("hint: fix each difference, or copy its line into a file in multicluster-tests/istio-oracle/kept")
    print(f"{len(situations) - failed} passed, {failed} failed")
    return not failed


def problems(situation: Situation, seen: Observation, pins: list[Pin]) -> list[str]:
    found = [f"rejected: {describe(item)}, which Istio accepts" for item in seen.rejected if not item.get("rejected")]
    pins = [pin for pin in pins if pin.situation == situation.name]
    for number, (request, answer) in enumerate(zip(situation.requests, seen.answers, strict=True), 1):
        unexplained = difference(request.istio, answer)
        for pin in (pin for pin in pins if pin.request == number):
            if pin.isthmus and pin.isthmus.items() <= unexplained.items():
                unexplained = {key: value for key, value in unexplained.items() if key not in pin.isthmus}
            else:
                found.append(f"stale: {pin.file} expects {one_line(pin.isthmus)} for request {number}")
        found += [_entry(situation, number, request, fields) for fields in _by_cause(unexplained)]
    return found


def _by_cause(fields: Json) -> list[Json]:
    """Separates the fields that can have different explanations."""
    return [fields] if fields.keys() & OUTCOME else [{key: value} for key, value in fields.items()]


def _entry(situation: Situation, number: int, request: Request, fields: Json) -> str:
    """A line for a file in `kept`. Its comment has the request and Istio's answer."""
    entry = one_line({"situation": situation.name, "request": number, "isthmus": fields})
    rules = [header for header in request.headers if header.startswith("x-rule:")]
    istio = " ".join(str(request.istio[key]) for key in fields if key in request.istio) or "omitted"
    return f"- {entry} # {' '.join([request.by, request.url, *rules])}; Istio: {istio}"
