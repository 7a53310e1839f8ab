from __future__ import annotations

import atexit
import os
import zlib
from collections.abc import Iterator, Sequence
from contextlib import nullcontext
from pathlib import Path
from typing import Any

import pandas as pd
import pytest
from IPython.core.interactiveshell import InteractiveShell
from IPython.utils.capture import capture_output
from traitlets.config import Config

from tests.notebook.witness_check import WitnessCheck
from zkp_nb.notebook import session

REAL_PROOFS = 8
"""`Notebook.proven` makes real proofs in one of so many cases of a parametrized test."""


class Notebook:
    """A real IPython shell with the extension loaded."""

    def __init__(self, shell: Any, witness_check: WitnessCheck | None = None) -> None:
        self.shell = shell
        self._proving = witness_check.instead_of_proofs if witness_check else nullcontext

    def run(self, code: str) -> Any:
        """The value of a cell; what it raises is raised."""
        return self._run(code).result

    def begin(self, code: str, *names: str) -> Notebook:
        """This notebook, after a cell that makes frames; those of these names are committed."""
        self.run(code)
        for name in names:
            self.run(f"%zkp_commit {name}")
        return self

    def proven(self, call: str) -> list[str]:
        """What is proven of the steps that a call of `prove` takes; nothing where its receipt is only asserted."""
        before = session.project().ledger.size
        with self._proving():
            receipt = self.run(call)
        if receipt.status == "asserted":
            return []
        assert receipt.verify().valid
        project = session.project()
        lines = reversed(project.log(project.ledger.size - before))
        return [line.sentence for line in lines if line.status == "proven"]

    def assert_said(self, cell: str, said: Sequence[str]) -> None:
        """Each step by which a cell makes `out` is proven, with such a part in its sentence, the name aside."""
        self.run(cell)
        found = [each.partition(" ")[2] for each in self.proven("%zkp_prove out")]
        assert len(found) == len(said), found
        for sentence, part in zip(found, said, strict=True):
            assert part in sentence

    def shown(self, code: str) -> list[dict[str, Any]]:
        """The MIME bundles that a cell displays."""
        with capture_output() as captured:
            self._run(code)
        return [output.data for output in captured.outputs]

    def set(self, **variables: object) -> None:
        self.shell.user_ns.update(variables)

    def _run(self, code: str) -> Any:
        result = self.shell.run_cell(code, store_history=True)
        error = result.error_before_exec or result.error_in_exec
        if error is not None:
            raise error
        return result


def needs_real_proofs(test: pytest.Item) -> bool:
    """Always the same cases, and all of them with `ZKP_NB_DEEP=1`."""
    if os.environ.get("ZKP_NB_DEEP") or not hasattr(test, "callspec"):
        return True
    return zlib.crc32(test.name.encode()) % REAL_PROOFS == 0


@pytest.fixture
def notebook(
    request: pytest.FixtureRequest, tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> Iterator[Notebook]:
    monkeypatch.setenv("ZKP_NB_PROJECT", str(tmp_path / "project"))
    monkeypatch.chdir(tmp_path)
    InteractiveShell.clear_instance()
    quiet = Config()
    quiet.HistoryManager.enabled = False
    witness_check = None if needs_real_proofs(request.node) else WitnessCheck(monkeypatch)
    made = Notebook(InteractiveShell.instance(config=quiet), witness_check)
    made.run("%load_ext zkp_nb")
    yield made
    if session.tracking:
        session.tracking.stop()
        session.tracking = None
    session.close()
    # Else each of a thousand shells would collect all garbage once more when the run ends.
    atexit.unregister(made.shell.atexit_operations)
    InteractiveShell.clear_instance()


@pytest.fixture
def loans() -> pd.DataFrame:
    """Forty loans, ten of them to minors."""
    return pd.DataFrame(
        {
            "age": list(range(8, 48)),
            "income": [1000 + 37 * number for number in range(40)],
            "grade": [("a", "b", "c")[number % 3] for number in range(40)],
        }
    )


def sales_columns() -> dict[str, Any]:
    """Built outside the notebook: every `prove` reads the notebook's cells and unrolls their comprehensions."""
    n = 60
    return {
        "id": range(n),
        "price": [round(1.25 + 0.37 * i, 2) for i in range(n)],
        "rate": [round(0.05 + 0.01 * (i % 9), 2) for i in range(n)],
        "count": [1 + i % 7 for i in range(n)],
        "age": [None if i % 11 == 3 else 20 + i * 7 % 50 for i in range(n)],
        "state": [("CA", "NY", "TX")[i % 3] for i in range(n)],
        "grade": [None if i % 13 == 5 else i % 4 for i in range(n)],
        "city": [(" Lviv", "kyiv ", "ODESA")[i * 5 % 3] for i in range(n)],
        "day": pd.date_range("2023-03-01", periods=n, freq="9D"),
    }


SALES = """
import numpy as np, pandas as pd, polars as pl
n = 60
sales = pd.DataFrame(sales_columns())
"""


@pytest.fixture
def sales(notebook: Notebook) -> Notebook:
    """Sixty sales, committed."""
    notebook.set(sales_columns=sales_columns)
    return notebook.begin(SALES, "sales")
