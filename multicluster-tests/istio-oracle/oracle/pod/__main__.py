"""Usage: python -m oracle.pod NAME DIRECTORY

Reads a request as a line of JSON from each connection to DIRECTORY/NAME.sock, sends it, and reports the response.
"""

import json
import socket
import sys
from pathlib import Path

from ..request import Request
from . import client
from .backend import Backend


def main(name: str, directory: Path) -> None:
    Backend(name, directory).start()
    commands = socket.socket(socket.AF_UNIX)
    commands.bind(str(directory / f"{name}.sock"))
    commands.listen()
    while True:
        with commands.accept()[0] as connection, connection.makefile() as lines:
            command = json.loads(lines.readline())
            response = client.send(Request(**command["request"]), command["id"], directory)
            connection.sendall(json.dumps(response).encode() + b"\n")


main(sys.argv[1], Path(sys.argv[2]))
