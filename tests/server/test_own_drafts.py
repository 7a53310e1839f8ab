"""Under the setup that a server shares with a team, a draft is a success only for the person who logged it."""

from contextlib import contextmanager
from pathlib import Path

import pandas as pd
import pytest

import zkp_nb as zkp
from tests.stories.register.conftest import member_of, running_node
from tests.stories.results.conftest import party
from zkp_nb import cli
from zkp_nb.notebook import session


@contextmanager
def proving_remotely(server, name):
    with member_of(server, name), pytest.MonkeyPatch.context() as patch:
        patch.setenv("ZKP_NB_PROVER", "remote")
        try:
            yield
        finally:
            session.close()


def test_a_teammates_draft_is_not_the_users_own(tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)
    with party("operator"), running_node(tmp_path / "node") as server:
        for name, amounts in (("teammate", range(100, 124)), ("reader", range(24))):
            with proving_remotely(server, name):
                receipt = pd.DataFrame({"amount": amounts}).zkp.prove(zkp.sum("amount"), name=name)
                receipt.save(f"{name}.zkp")
    for reader, author in (("reader", "teammate"), ("reader", "reader"), ("teammate", "teammate")):
        with party(reader):
            is_own = reader == author
            assert zkp.verify(Path(f"{author}.zkp")).is_own_draft == is_own
            assert (cli.run(["audit", f"{author}.zkp"]) == 0) == is_own
