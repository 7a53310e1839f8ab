"""A project on a server's ledger: the same verbs, proven here or there."""

from __future__ import annotations

from collections.abc import Callable
from contextlib import closing
from pathlib import Path
from typing import Literal

import pandas as pd
import pytest

from tests.server.conftest import serving, token
from tests.server.services import free_port
from zkp_nb.errors import LedgerError
from zkp_nb.ledger.register import describe_ledger
from zkp_nb.ledger.remote import RemoteLedger
from zkp_nb.proving import claims
from zkp_nb.proving.project import Project
from zkp_nb.server import Settings, create_app
from zkp_nb.verification.register.fetching import fetch_history, is_own_server, other_addresses


@pytest.mark.quick
@pytest.mark.parametrize("prover", ["local", "remote"])
def test_the_whole_way(
    settings: Callable[..., Settings], tmp_path: Path, prover: Literal["local", "remote"]
) -> None:
    told: list[str] = []
    with serving(create_app(settings())) as url:
        project = Project.connect(url, token(), prover=prover, folder=tmp_path / "project", tell=told.append)
        people = pd.DataFrame({"age": range(60), "town": ["Ulm", "Bonn", "Kiel"] * 20})
        project.commit(people, "people")
        adults = people[people.age >= 18]
        claim = claims.filter("age >= 18")
        receipt = project.prove(adults, name="adults", parents=[people], hints=[claim])
        again = project.prove(adults, [claim], parents=[people])
        lines = [line.status for line in project.log()]
        project.close()
    assert receipt.sentence == "`adults` is exactly the rows of `people` with age >= 18, in any order."
    assert again.index == receipt.index
    assert lines == ["proven", "committed", "committed"]
    verdict = receipt.verify(verifier="both")
    assert verdict.ok
    assert verdict.log_known
    assert len(told) == (1 if prover == "remote" else 0)


@pytest.mark.slow("server")
def test_the_environment_connects(
    settings: Callable[..., Settings], tmp_path: Path, monkeypatch: pytest.MonkeyPatch,
    capsys: pytest.CaptureFixture[str],
) -> None:  # fmt: skip
    people = pd.DataFrame({"age": range(60)})
    with serving(create_app(settings())) as url:
        for name, value in (("SERVER", url), ("TOKEN", token()), ("PROVER", "remote")):
            monkeypatch.setenv(f"ZKP_NB_{name}", value)
        project = Project.open(tmp_path / "project")
        assert isinstance(project.ledger, RemoteLedger)
        assert project.prove(people, [claims.sum("age")], name="people").verify().ok
        project.close()
        assert f"sent to {url}" in capsys.readouterr().out
        monkeypatch.setenv("ZKP_NB_PROVER", "cloud")
        with pytest.raises(LedgerError, match="no prover 'cloud'"):
            Project.open(tmp_path / "project")
    monkeypatch.setenv("ZKP_NB_PROVER", "local")
    monkeypatch.setenv("ZKP_NB_SERVER", url.replace("http:", "https:"))
    monkeypatch.setenv("SSL_CERT_FILE", str(tmp_path / "nothing.pem"))
    with pytest.raises(LedgerError, match="SSL_CERT_FILE"):
        Project.open(tmp_path / "project")


@pytest.mark.slow("server")
def test_a_client_goes_on_with_the_next_address(
    settings: Callable[..., Settings], tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    """Two nodes on one folder serve one log. The first address refuses connections, and the second stops."""
    closed = f"http://127.0.0.1:{free_port()}"
    people = pd.DataFrame({"age": range(60)})
    with serving(create_app(settings())) as last:
        with serving(create_app(settings())) as second:
            monkeypatch.setenv("ZKP_NB_SERVER", f"{closed},{second}, {last}")
            monkeypatch.setenv("ZKP_NB_TOKEN", token())
            project = Project.open(tmp_path / "project")
            project.commit(people, "people")
        with closing(project):
            assert project.ledger.url == closed
            assert project.prove(people, [claims.sum("age")]).verify().ok
        assert describe_ledger(closed).address == f"{closed}/namespaces/default"
        assert fetch_history(f"{closed}/namespaces/default", "0" * 40, "0" * 32)[0] == 200
        monkeypatch.delenv("ZKP_NB_SERVER")
        with closing(RemoteLedger(f"{closed},{last}", token(), patience=0)) as ledger:
            assert ledger.size == 2


def test_only_the_users_own_list_gives_further_addresses(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setenv("ZKP_NB_SERVER", "https://eu.example.org,https://us.example.org/")
    assert other_addresses("https://us.example.org/namespaces/a") == ["https://eu.example.org/namespaces/a"]
    assert other_addresses("https://other.example.org") == []
    assert not is_own_server("https://eu.example.org/,https://other.example.org")
    with pytest.raises(LedgerError, match="not encrypted"):
        RemoteLedger("https://eu.example.org,http://us.example.org", token())
