"""Effects of settings that no test of their subject shows."""

from __future__ import annotations

import asyncio
import threading
import time
from collections.abc import Callable
from http.server import BaseHTTPRequestHandler, HTTPServer

import pytest
from psycopg_pool import PoolTimeout

from tests.server.conftest import Sections, client_of
from zkp_nb.server import Settings, create_app
from zkp_nb.server.cluster.coordination import Coordination
from zkp_nb.server.cluster.postgres import open_pool


@pytest.mark.slow("server")
def test_a_node_waits_for_a_long_election() -> None:
    class Electing(BaseHTTPRequestHandler):
        """An etcd that answers later than a node waits by default."""

        def do_POST(self) -> None:
            self.rfile.read(int(self.headers["content-length"]))
            time.sleep(Settings().cluster.etcd_timeout + 0.5)
            self.do_GET()

        def do_GET(self) -> None:
            self.send_response(200)
            self.end_headers()
            self.wfile.write(b'{"etcdserver": "3.5.0"}')

    with HTTPServer(("127.0.0.1", 0), Electing) as server:
        threading.Thread(target=server.serve_forever, daemon=True).start()
        cluster = {
            "etcd_endpoints": [f"http://127.0.0.1:{server.server_port}"],
            "election_timeout_ms": 50_000,
        }
        try:
            assert Coordination(Settings(cluster=cluster).cluster).get("key") is None
        finally:
            server.shutdown()


def test_the_pool_has_no_more_connections_than_it_may(member: Callable[..., Sections]) -> None:
    settings = Settings(
        **member("node-0", database={"max_connections": 2, "connection_timeout_seconds": 0.2})
    )
    with open_pool(settings) as pool, pool.connection(60), pool.connection(60):
        with pytest.raises(PoolTimeout, match=r"after 0\.20 sec"):
            pool.getconn()
        assert pool.get_stats()["pool_size"] == 2


@pytest.mark.anyio
@pytest.mark.parametrize(("parallel", "provers"), [(True, 3), (False, 1)])
async def test_a_node_has_the_threads_that_it_is_given(
    settings: Callable[..., Settings], parallel: bool, provers: int
) -> None:
    crypto = {"parallel_proving": parallel, "max_proving_threads": 3}
    app, before = (
        create_app(settings(crypto=crypto, performance={"max_worker_threads": 5})),
        threading.enumerate(),
    )
    async with client_of(app):
        together = threading.Barrier(5, timeout=60)
        await asyncio.gather(*(app.state.node.work(together.wait) for _ in range(10)))
        names = [each.name for each in threading.enumerate() if each not in before]
    assert sum(name.startswith("zkp-node") for name in names) == 5
    assert sum(name.startswith("zkp-worker") for name in names) == provers
