"""Frames that nobody committed in this session: those that the code of a frame begins with are committed for it."""

from __future__ import annotations

from typing import TYPE_CHECKING, Any

import pandas as pd
import pytest
from IPython.core.interactiveshell import InteractiveShell

from zkp_nb.errors import ParentMissing
from zkp_nb.notebook import session

if TYPE_CHECKING:
    from tests.notebook.conftest import Notebook


@pytest.fixture
def saved(notebook: Notebook, loans: pd.DataFrame) -> Notebook:
    """A notebook beside a file that nothing was done with."""
    loans.to_csv("loans.csv", index=False)
    notebook.run("import pandas as pd\nloans = pd.read_csv('loans.csv')")
    return notebook


def restarted(notebook: Notebook) -> None:
    """A new kernel on the same project."""
    session.close()
    notebook.shell.reset()
    InteractiveShell.instance().history_manager.reset()
    notebook.run("%reload_ext zkp_nb")


def committed() -> list[str]:
    lines = session.project().log()
    names = (each.sentence.split("`")[1] for each in lines if each.status == "committed")
    return sorted(name for name in names if ": " not in name)  # without witness tables


def test_what_a_frame_was_made_from_needs_no_word(saved: Notebook) -> None:
    saved.run("adults = loans[loans.age >= 18]")
    assert saved.run("%zkp_prove adults").sentence == (
        "`adults` is exactly the result of SELECT age, income, grade FROM loans WHERE age >= 18 ORDER BY rowid."
    )
    assert committed() == ["adults", "loans"]


def test_a_way_begins_with_what_was_read(saved: Notebook) -> None:
    saved.run("adults = loans[loans.age >= 18]")
    saved.run("dear = adults[adults.income > 2000]")
    assert "FROM loans WHERE" in saved.run("%zkp_prove dear").sentence


@pytest.mark.slow("workflows")
def test_the_next_day_goes_on_where_the_last_one_ended(saved: Notebook) -> None:
    saved.run("%zkp_commit loans\nadults = loans[loans.age >= 18]\nadults.to_parquet('adults.parquet')")
    (before,) = saved.run("%zkp_prove adults").file.entry.named()["outputs"]
    restarted(saved)
    saved.run("import pandas as pd\ngrown = pd.read_parquet('adults.parquet')")
    saved.run("dear = grown[grown.income > 2000]")
    receipt: Any = saved.run("%zkp_prove dear")
    assert "FROM adults WHERE income > 2000" in receipt.sentence
    assert before in {each.id for each in receipt.datasets}


def test_what_is_committed_is_enough(saved: Notebook) -> None:
    saved.run("%zkp_commit loans")
    saved.run("adults = loans[loans.age >= 18]")
    saved.run("dear = adults[adults.income > 2000]")
    assert "FROM loans WHERE" in saved.run("%zkp_prove dear").sentence
    assert committed() == ["dear", "loans"]


def test_both_tables_of_a_join_are_committed_and_none_beside_it(saved: Notebook) -> None:
    saved.run("grades = pd.DataFrame({'grade': ['a', 'b', 'c'], 'rate': [1, 2, 3]})\nother = loans.head(3)")
    saved.run("%zkp_commit loans")
    saved.run("rated = loans.merge(grades, on='grade', how='left')")
    assert saved.run("%zkp_prove rated").status == "proven"
    assert committed() == ["grades", "loans", "rated"]


def test_a_table_that_cannot_be_committed_is_left_out(saved: Notebook) -> None:
    saved.run("odd = pd.DataFrame({'age': [20, 30], 'what': [object(), object()]})")
    saved.run("some = loans[loans.age.isin(odd.age)]")
    assert "a row of `loans`" in saved.run("%zkp_prove some").sentence


def test_a_split_needs_no_word_either(saved: Notebook) -> None:
    saved.run("train, test = loans[:30], loans[30:]")
    assert "Each row of `loans` is in exactly one of" in saved.run("%zkp_prove train test").sentence


def test_where_no_code_says_it_somebody_has_to(saved: Notebook) -> None:
    saved.run("import zkp_nb as zkp\nodd = pd.DataFrame({'age': [1, 2]})")
    with pytest.raises(ParentMissing, match="parents="):
        saved.run("odd.zkp.prove(zkp.filter('age > 0'))")


def test_a_fact_about_a_frame_asks_for_no_other(saved: Notebook) -> None:
    saved.run("adults = loans[loans.age >= 18]")
    saved.run("%zkp_prove adults mean('income')")
    assert committed() == ["adults"]
