"""Files in the data folder may be edited with a program that writes a byte-order mark."""

from __future__ import annotations

from pathlib import Path

import pytest

from zkp_nb import srs
from zkp_nb.errors import LedgerInconsistent
from zkp_nb.ledger.remote import _pin
from zkp_nb.verification import trust


@pytest.fixture(autouse=True)
def _own_data(monkeypatch: pytest.MonkeyPatch, tmp_path: Path) -> None:
    monkeypatch.setenv("ZKP_NB_DATA", str(tmp_path))
    monkeypatch.setenv("ZKP_NB_CACHE", str(tmp_path / "cache"))
    monkeypatch.delenv("ZKP_NB_SETUP", raising=False)


def test_known_contributions(tmp_path: Path) -> None:
    (tmp_path / "contributions").write_text(f"{'ab' * 32} auditor\r\n", encoding="utf-8-sig")
    assert trust.known_contributions() == {"ab" * 32: "auditor"}


def test_the_chosen_setup() -> None:
    srs._choice().parent.mkdir(parents=True, exist_ok=True)
    srs._choice().write_text("dev\r\n", encoding="utf-16")
    assert srs.chosen() is None


def test_pinned_servers(tmp_path: Path) -> None:
    file = tmp_path / "servers.json"
    file.write_text('{"https://ledger.test": "first"}', encoding="utf-8-sig")
    with pytest.raises(LedgerInconsistent, match="It was first and is now second"):
        _pin(file, "https://ledger.test", "second")
