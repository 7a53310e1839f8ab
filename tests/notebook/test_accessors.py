from __future__ import annotations

import subprocess
import sys
from pathlib import Path
from typing import TYPE_CHECKING

import pandas as pd
import polars as pl
import pytest

import zkp_nb as zkp
from zkp_nb.errors import StatementError, StatementFalse
from zkp_nb.notebook.accessors import register_accessors

if TYPE_CHECKING:
    from tests.notebook.conftest import Notebook


@pytest.mark.quick
@pytest.mark.usefixtures("notebook")
def test_the_whole_way_in_pandas(loans: pd.DataFrame) -> None:
    dataset = loans.zkp.commit("loans")
    assert str(dataset).endswith("[committed]")
    adults = loans[loans.age >= 18]
    receipt = adults.zkp.prove(zkp.filter("age >= 18"), parents=[loans], name="adults")
    assert receipt.status == "proven"
    assert "`adults`" in receipt.sentence
    assert [each.status for each in adults.zkp.history()] == ["committed", "proven"]


@pytest.mark.quick
@pytest.mark.usefixtures("notebook")
def test_the_whole_way_in_polars(loans: pd.DataFrame) -> None:
    frame = pl.from_pandas(loans)
    assert frame.zkp.commit("loans").n_rows == 40  # type: ignore[attr-defined]
    receipt = frame.filter(pl.col("age") >= 18).zkp.prove()  # type: ignore[attr-defined]
    assert receipt.status == "proven"


@pytest.mark.usefixtures("notebook")
def test_a_lazy_frame_is_committed_as_its_rows(loans: pd.DataFrame) -> None:
    assert pl.from_pandas(loans).lazy().zkp.commit("loans").id == loans.zkp.commit().id


def test_pandas_and_polars_frames_of_one_content_are_one_dataset(loans: pd.DataFrame) -> None:
    dataset = loans.zkp.commit("loans")
    assert pl.from_pandas(loans).zkp.commit().id == dataset.id  # type: ignore[attr-defined]


def test_an_accessor_uses_the_variables_name_and_the_notebooks_code(
    notebook: Notebook, loans: pd.DataFrame
) -> None:
    notebook.set(loans=loans)
    assert notebook.run("loans.zkp.commit()").name == "loans"
    notebook.run("adults = loans[loans.age >= 18]")
    receipt = notebook.run("adults.zkp.prove()")
    assert "age >= 18" in receipt.sentence
    assert "`adults`" in receipt.sentence


@pytest.mark.quick
@pytest.mark.usefixtures("notebook")
def test_an_edit_in_place_makes_another_frame(loans: pd.DataFrame) -> None:
    loans.zkp.commit("loans")
    loans.loc[0, "income"] = 0
    with pytest.raises(StatementError, match="not committed"):
        loans.zkp.history()


@pytest.mark.quick
@pytest.mark.usefixtures("notebook")
def test_a_false_claim_raises(loans: pd.DataFrame) -> None:
    with pytest.raises(StatementFalse):
        loans.zkp.prove(zkp.between("age", 18, 120))


@pytest.mark.usefixtures("notebook")
@pytest.mark.parametrize("claim", ["age > 5", zkp.mean])
def test_what_is_no_claim_gets_a_sentence(loans: pd.DataFrame, claim: object) -> None:
    with pytest.raises(StatementError, match="What is proven is a claim"):
        loans.zkp.prove(claim)


@pytest.mark.filterwarnings("error")
def test_registering_again_changes_nothing() -> None:
    before = type(pl.DataFrame({"x": [1]}).zkp)  # type: ignore[attr-defined]
    register_accessors()
    assert type(pl.DataFrame({"x": [1]}).zkp) is before  # type: ignore[attr-defined]


@pytest.mark.slow("workflows")
@pytest.mark.parametrize("library", ["pandas", "polars"])
def test_the_accessor_is_there_whichever_is_imported_first(library: str) -> None:
    for code in (
        f"import {library} as x, zkp_nb",
        f"import zkp_nb, {library} as x",
        f"import zkp_nb, importlib.util as u; u.find_spec('{library}'); import {library} as x",
    ):
        code += "; x.DataFrame({'a': [1]}).zkp.commit"
        subprocess.run([sys.executable, "-c", code], check=True)


WHILE_IMPORTING = """
import sys, zkp_nb
from concurrent.futures import ThreadPoolExecutor
from zkp_nb.notebook import register_accessors
from zkp_nb.notebook.tracking import change_detection
from zkp_nb.table.exports import is_of
import numpy

def use():
    register_accessors()
    change_detection.exposed_arrays({"cells": numpy.zeros(1)})
    return is_of(None, library, "DataFrame")

def on_import(event, arguments):
    if event == "import" and arguments[0].startswith(library + "."):
        uses.append(pool.submit(use))
        uses[-1].exception()

library, uses, pool = sys.argv[1], [], ThreadPoolExecutor(1)
sys.addaudithook(on_import)
frame = __import__(library).DataFrame({"a": [1]})
assert len(uses) > 100 and not any(each.result() for each in uses)
frame.zkp.commit
"""


@pytest.mark.slow("workflows")
@pytest.mark.parametrize("library", ["pandas", "polars"])
def test_a_library_that_another_thread_is_importing_is_left_alone(library: str) -> None:
    subprocess.run([sys.executable, "-c", WHILE_IMPORTING, library], check=True, timeout=120)


def test_importing_the_package_imports_no_data_library() -> None:
    heavy = "{'pandas', 'polars', 'IPython', 'numpy'}"
    code = f"import sys, zkp_nb, zkp_nb.notebook; assert not {heavy} & set(sys.modules)"
    subprocess.run([sys.executable, "-c", code], check=True)


def test_frames_without_a_name_are_called_as_their_variables(notebook: Notebook, loans: pd.DataFrame) -> None:
    notebook.set(loans=loans, known=pd.DataFrame({"grade": ["a", "b"]}))
    notebook.run("import zkp_nb as zkp\nchosen = loans[loans.grade.isin(known.grade)]")
    receipt = notebook.run("chosen.zkp.prove(zkp.semi_join(known, 'grade'), parents=[loans])")
    assert receipt.sentence == (
        "`chosen` is exactly the rows of `loans` whose grade occurs in `known`, in any order."
    )


def test_frames_in_lists_and_dictionaries_are_called_by_their_place(
    notebook: Notebook, loans: pd.DataFrame
) -> None:
    notebook.set(loans=loans)
    notebook.run(
        "folds = [loans[:9], loans[9:]]\nparts = {'young': loans[:8]} | dict(iter(loans.groupby('grade')))"
    )
    notebook.run("[each.zkp.commit() for each in (*folds, *parts.values())]")
    names = notebook.run(
        "[each.zkp.commit().name for each in (*folds, *parts.values(), loans[3:], loans[4:])]"
    )
    # Keys that no code writes are data, and stay private.
    assert names == ["folds[0]", "folds[1]", "parts['young']", "data", "data 2", "data 3", "data 4", "data 5"]


@pytest.mark.slow("workflows")
def test_a_script_has_variables_too(tmp_path: Path) -> None:
    code = (
        "import pandas as pd, zkp_nb; loans = pd.DataFrame({'age': range(40)}); first = loans.head(9); "
        "print(first.zkp.prove(parents=[loans], quiet=True))"
    )
    done = subprocess.run(
        [sys.executable, "-c", code], cwd=tmp_path, capture_output=True, text=True, check=True
    )
    sentence, remedy = done.stdout.splitlines()
    assert sentence == "Every row of `first` is a row of `loans` used at most once. [proven; weak]"
    assert "zkp.track()" in remedy
