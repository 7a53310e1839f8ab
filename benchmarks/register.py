"""Measures the processor time of the register's pages with 100 and with 10,000 agreements.

    python benchmarks/register.py

Two single nodes run in this process, and take turns in each round. Each holds one real job. The other agreements are
copies of its event under other names, filed through the register's rules. Requests go straight to the application,
so the figures include no network and no HTTP client.
"""

from __future__ import annotations

import argparse
import asyncio
import os
import statistics
import threading
import time
from collections.abc import Iterator
from contextlib import ExitStack, chdir, contextmanager
from pathlib import Path
from tempfile import TemporaryDirectory

import uvicorn
from fastapi import FastAPI
from starlette.types import Message

import zkp_nb as zkp
from zkp_nb.server import Settings, create_app
from zkp_nb.server.auth import new_api_key
from zkp_nb.server.register.access import set_public
from zkp_nb.server.register.service import Register
from zkp_nb.server.register.tables import Selection

SCRIPT = """import pandas as pd
pd.read_csv("staff.csv").groupby("sex", as_index=False)["pay"].sum().to_csv("total.csv", index=False)
"""


@contextmanager
def serve(folder: str) -> Iterator[FastAPI]:
    """Runs a node with a public register, and points the four steps at it."""
    sections = {
        "server": {"data_folder": folder},
        "monitoring": {"prometheus_port": 0},
        "security": {"rate_limit_requests_per_minute": 10**6},
    }
    app = create_app(Settings.model_validate(sections))
    node = app.state.node
    key, token = new_api_key("benchmark", ("reader", "submitter"), "default")
    node.state.add_key(key)
    set_public(node.store, node.state, True, "benchmark")
    server = uvicorn.Server(uvicorn.Config(app, port=0, log_config=None, ws="none"))
    thread = threading.Thread(target=server.run)
    thread.start()
    while thread.is_alive() and not server.started:
        time.sleep(0.05)
    port = server.servers[0].sockets[0].getsockname()[1]
    os.environ.update(ZKP_NB_SERVER=f"http://127.0.0.1:{port}", ZKP_NB_TOKEN=token)
    try:
        yield app
    finally:
        server.should_exit = True
        thread.join()


def fill(app: FastAPI, size: int) -> dict[str, str]:
    """Files that many agreements, and returns the addresses to measure. Each lists as many rows at both sizes."""
    agreement = zkp.agree(
        "total.py",
        by="Union",
        custodians=zkp.public_key("payroll"),
        organisation="Acme",
        period="2026",
        ledger=os.environ["ZKP_NB_SERVER"],
        setup="shared.powers",
        check=False,
        force=True,
    )
    zkp.prove_result(
        zkp.make_handover("staff.csv", agreement, project=f"project-{size}", accept="small-group")
    )
    register = Register(app.state.node, app.state.node.namespaces.home)
    reference = agreement.method.reference
    event = register.state(reference).agreement
    for number in range(1, size):
        terms = {"organisation": f"Employer {number}", "period": "2026" if number % 3 else "2025"}
        register.file(os.urandom(20).hex(), [event.model_copy(update=terms)], "benchmark")
    with register.tables() as tables:
        cursor = tables.select(Selection(), size)[-51].reference
    return {
        "first page": "/register/",
        "last page": f"/register/?after={cursor}",
        "not reported": "/register/?period=2026&reported=no",
        "reported": "/register/?reported=yes",
        "search": "/register/?q=emp",
        "agreement": f"/register/{reference}",
        "history": f"/register/{reference}/history",
    }


async def seconds_for(app: FastAPI, address: str) -> float:
    """The processor time of one request."""
    path, _, query = address.partition("?")
    scope = {
        "type": "http",
        "scheme": "http",
        "method": "GET",
        "path": path,
        "query_string": query.encode(),
        "headers": [],
    }

    async def receive() -> Message:
        return {"type": "http.request"}

    async def send(message: Message) -> None:
        assert message.get("status", 200) == 200, address

    start = time.process_time()
    await app(scope, receive, send)
    return time.process_time() - start


async def compare(nodes: list[tuple[FastAPI, dict[str, str]]], rounds: int) -> None:
    """Prints the medians of each page."""
    for page in nodes[0][1]:
        samples = [
            [await seconds_for(app, addresses[page]) for app, addresses in nodes] for _ in range(rounds)
        ]
        small, large = map(statistics.median, zip(*samples, strict=True))
        print(f"{page:14}{small * 1000:7.1f} ms{large * 1000:7.1f} ms{large / small:7.2f} times")


def main() -> None:
    """Runs the benchmark."""
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--agreements", type=int, default=10_000)
    parser.add_argument("--rounds", type=int, default=41)
    options = parser.parse_args()
    with TemporaryDirectory() as folder, chdir(folder), ExitStack() as running:
        os.environ.update(ZKP_NB_DATA=f"{folder}/data", ZKP_NB_CACHE=f"{folder}/cache")
        Path("total.py").write_text(SCRIPT)
        Path("staff.csv").write_text("sex,pay\nF,3100\nM,2900\n")
        zkp.Setup.begin("shared.powers", by="Union")
        nodes = []
        for size in (100, options.agreements):
            app = running.enter_context(serve(f"node-{size}"))
            nodes.append((app, fill(app, size)))
        asyncio.run(compare(nodes, options.rounds))


if __name__ == "__main__":
    main()
