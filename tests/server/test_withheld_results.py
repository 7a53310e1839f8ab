"""The check before a rollback refuses a release or settings that would serve a withheld result."""

import runpy
from pathlib import Path

import psycopg
import pytest

from tests.server.conftest import client_of
from tests.stories.methods.shown.notebooks import staff
from tests.stories.register.conftest import corrected_job as corrected_job
from tests.stories.register.conftest import job as job
from tests.stories.register.conftest import server as server
from tests.stories.register.public_pages_helpers import file_result_of
from zkp_nb.formats.leaves import parse_leaf
from zkp_nb.ledger import Ledger
from zkp_nb.server.register.service import Register
from zkp_nb.server.register.tables import RegisterTables

CHECK_DATA = Path(__file__).parents[2] / "scripts/deploy/check_data.py"


@pytest.mark.anyio
async def test_a_rollback_publishes_nothing(job, server, join, capsys, monkeypatch):
    check = runpy.run_path(CHECK_DATA)["check"]
    unaccepted = file_result_of(job, server, ["df.pay.max()"], staff(42, seed=3)).method.page.rpartition("/")[
        2
    ]
    accepted = job.method.page.rpartition("/")[2]
    app = join("node-0")
    storage = app.state.node.storage

    def copy_agreement(reference):
        with server.node.storage.written.reading() as reader:
            entries = [parse_leaf(stored.leaf, stored.record) for stored in reader.leaves(0, 1000)]
        own = [entry for entry in entries if getattr(entry, "agreement", None) == reference]
        Ledger(storage.written).extend_verified(own, ())

    def exit_code(now="default", before="default", *, is_public=True):
        with storage.written.writing() as writer:
            RegisterTables(writer).set_public(is_public)
        with psycopg.connect(storage.release.__self__.conninfo) as session:
            return check(session, now, before)

    async with client_of(app):
        copy_agreement(accepted)
        assert exit_code("strict", "lax") == 0
        with storage.written.writing() as writer:
            RegisterTables(writer).unpublish(accepted, 2)
        assert exit_code() == 0
        with monkeypatch.context() as early_release:
            early_release.delattr(Register, "restriction")
            assert exit_code(is_public=False) == 0
            assert exit_code() == 4
        assert (
            f"{accepted}/2.result of the home namespace, although its custodian unp"
            in capsys.readouterr().err
        )

        copy_agreement(unaccepted)
        assert exit_code() == exit_code("lax", "lax") == exit_code("strict", "lax", is_public=False) == 0
        assert exit_code("strict", "lax") == exit_code("default", "lax") == 4
        assert f"{unaccepted}/2.result" in capsys.readouterr().err
