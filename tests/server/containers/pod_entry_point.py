"""`pod_entry_point.py ROOT PORTS ARGUMENT...`: the image's entry point, with every address moved to loopback."""

import json
import os
import re
import sys
from pathlib import Path

from zkp_nb.server.deploy.containers import nodes
from zkp_nb.server.deploy.containers.__main__ import run
from zkp_nb.server.deploy.containers.context import Container

ADDRESS = re.compile(r'(?:^|(?<=[/@"]))(?:[a-z][a-z0-9.-]*|0\.0\.0\.0):(\d+)\b')


def _on_loopback(variables, ports):
    def moved(address):
        # The certificates name localhost.
        host = "127.0.0.1" if address[0].startswith("0.0.0.0") else "localhost"
        return f"{host}:{ports.get(address[1], ports['down'])}"

    found = {name: ADDRESS.sub(moved, value) for name, value in variables.items()}
    return found | {name: str(ports["metrics"]) for name in found if name.endswith("PROMETHEUS_PORT")}


if __name__ == "__main__":
    root, ports, *arguments = sys.argv[1:]
    environment = nodes.environment
    nodes.environment = lambda container: _on_loopback(environment(container), json.loads(ports))
    sys.exit(run(Container(dict(os.environ), Path(root)), arguments))
