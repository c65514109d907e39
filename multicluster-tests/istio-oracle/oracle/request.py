"""A request of a situation. README.md describes the fields."""

from dataclasses import asdict, dataclass, field

from . import Json


@dataclass(frozen=True)
class Request:
    by: str
    url: str
    to: str
    method: str = "GET"
    version: str = "1.1"
    headers: list[str] = field(default_factory=list)
    body: str = ""
    claims: Json | None = None
    sni: str | None = None
    cert: str | None = None
    pause: float = 0
    server: Json | None = None
    linger: float = 0
    repeat: int = 1
    compare: list[str] = field(default_factory=list)
    istio: Json = field(default_factory=dict)

    @property
    def scheme(self) -> str:
        return self.url.partition("://")[0]

    @property
    def host(self) -> str:
        return self.url.split("/")[2]

    @property
    def path(self) -> str:
        return self.url.removeprefix(f"{self.scheme}://{self.host}")

    def header_pairs(self) -> list[tuple[str, str]]:
        parts = (line.partition(":") for line in self.headers)
        return [(name.strip(), value.strip()) for name, _, value in parts]

    def without_defaults(self) -> Json:
        defaults = vars(Request("", "", ""))
        return {key: value for key, value in asdict(self).items() if value != defaults[key]}
