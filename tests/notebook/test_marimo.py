"""marimo: notebooks that are Python files."""

from __future__ import annotations

import re
import subprocess
import sys
from importlib.util import find_spec
from pathlib import Path

import pandas as pd
import pytest

from zkp_nb.notebook.code.marimo import cells_of

pytestmark = pytest.mark.slow("workflows")

NOTEBOOK = """
import marimo

app = marimo.App()


@app.cell
def _(adults, zkp):
    adults.to_csv("adults.csv", index=False)
    adults.zkp.prove(zkp.mean("income"))
    return


@app.cell(hide_code=True)
def _(grown, people):
    adults = grown(people)
    adults.zkp.prove()
    return (adults,)


@app.cell
def _(pd):
    people = pd.read_csv("people.csv")

    def grown(df):
        return df[df.age >= 18]

    people.zkp.commit()
    return grown, people


@app.cell
def _():
    import pandas as pd
    import zkp_nb as zkp

    return pd, zkp


if __name__ == "__main__":
    app.run()
"""


@pytest.fixture
def here(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> Path:
    monkeypatch.chdir(tmp_path)
    monkeypatch.delenv("ZKP_NB_PROJECT", raising=False)
    Path("notebook.py").write_text(NOTEBOOK)
    people = pd.DataFrame({"age": range(8, 48), "income": [1000 + 37 * number for number in range(40)]})
    people.to_csv("people.csv", index=False)
    return tmp_path


def test_cells_come_after_what_they_read() -> None:
    cells = cells_of(NOTEBOOK)
    assert len(cells) == 4
    first, *_ = cells
    assert first == "import pandas as pd\nimport zkp_nb as zkp"
    made = next(at for at, cell in enumerate(cells) if cell.startswith("adults = grown(people)"))
    read = next(at for at, cell in enumerate(cells) if "zkp.mean" in cell)
    assert made < read
    assert cells_of("x = 1") == []
    assert cells_of("x = = 1") == []


@pytest.mark.skipif(find_spec("marimo") is None, reason="marimo is not installed")
def test_in_a_marimo_notebook(here: Path) -> None:
    """Names and hints come from its cells, and receipts are shown as cards."""
    command = [sys.executable, "-m", "marimo", "-q", "-y", "export", "html", "notebook.py", "-o", "page.html"]
    subprocess.run(command, check=True, capture_output=True)
    shown = (here / "page.html").read_text("utf-8")
    shown = re.sub(r"\\u003C/?code\\u003E", "`", shown)
    assert "FROM people\\nWHERE age" in shown
    assert "The mean of income in `adults`" in shown
    assert "Log entry" in shown  # which only a card has


@pytest.mark.skipif(find_spec("marimo") is None, reason="marimo is not installed")
@pytest.mark.usefixtures("here")
def test_a_marimo_notebook_run_as_a_script() -> None:
    command = [sys.executable, "-m", "zkp_nb.cli", "run", "notebook.py"]
    done = subprocess.run(command, capture_output=True, text=True, check=True)
    assert "FROM people WHERE age >= 18" in done.stderr
    assert "● people.csv: `people`, id " in done.stderr
    assert Path("adults.csv.opening").exists()
