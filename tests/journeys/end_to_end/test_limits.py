"""Limits are checked early and named, and the advice in a refusal works."""

from __future__ import annotations

import ast
import operator
import re
import unicodedata
from functools import reduce

import pandas as pd
import pyarrow as pa
import pytest

import zkp_nb as zkp
from zkp_nb.circuits.expressions.formula import MAX_DEPTH
from zkp_nb.errors import OutOfMemory, ReceiptError, StatementError, TableError, reporting_memory
from zkp_nb.ledger import sizes
from zkp_nb.proving.project import Project
from zkp_nb.table import from_frame
from zkp_nb.util.text import printable

FRAME = pd.DataFrame({"x": range(20)})
X = zkp.col("x")


@pytest.fixture
def project(tmp_path):
    opened = Project(tmp_path / "project")
    yield opened
    opened.close()


@pytest.mark.parametrize(
    "make",
    [
        lambda: reduce(operator.add, [X] * 1000) > 3,
        lambda: reduce(lambda term, _: ~term, range(1000), X > 3),
        lambda: reduce(lambda term, _: (term & (X > 1)) | (X < 0), range(1000), X > 3),
        lambda: "+".join("x" * 200) + "> 3",
        lambda: "+".join("x" * 4000) + "> 3",
        lambda: "(" * 300 + "x > 3" + ")" * 300,
        lambda: "-" * 9000 + "x > 3",
    ],
)
def test_deep_expressions_are_refused_with_the_limit(make):
    with pytest.raises(StatementError, match=f"limit is {MAX_DEPTH} levels"):
        zkp.share(make())


def test_the_deepest_expression_gives_a_receipt_that_verifies(project):
    deepest = reduce(operator.add, [X] * (MAX_DEPTH - 1)) > 3
    with pytest.raises(StatementError):
        _ = ~deepest
    assert zkp.verify(project.prove(FRAME, [zkp.share(deepest), zkp.sum("x")]).to_bytes())


def test_a_long_list_is_refused_with_the_limit_and_its_advice_works(project):
    values = list(range(0, 9000, 3))
    with pytest.raises(StatementError, match=r"limit is 10,000.*semi_join"):
        zkp.filter(f"x in {values}")
    kept = FRAME[FRAME.x.isin(values)]
    assert project.prove(kept, [zkp.semi_join(pd.DataFrame({"x": values}), "x")], parents=FRAME).proofs


def test_a_table_whose_receipt_would_be_too_large_is_not_logged(project):
    wide = pd.DataFrame({letter * 2**20: [1] for letter in "abcd"})
    with pytest.raises(ReceiptError, match=r"limit is 4,194,304.*4 in all"):
        project.commit(wide)
    assert project.ledger.size == 0


def test_the_estimate_is_not_below_the_size_of_a_receipt(project, monkeypatch):
    receipt = project.prove(FRAME[FRAME.x > 3], [zkp.filter("x > 3")], parents=FRAME)
    monkeypatch.setattr(sizes, "MAX_RECEIPT_BYTES", len(receipt.to_bytes()))
    key = project._prover.verification_key()
    with pytest.raises(ReceiptError):
        sizes.check_receipt_size(key, receipt.datasets, [receipt.file.entry])


def test_a_failed_allocation_is_called_that():
    # So many rows take no memory as nulls, or as one run; their cells do.
    for column in (
        pa.Array.from_buffers(pa.null(), 2**50, [None]),
        pa.RunEndEncodedArray.from_arrays([2**50], [1]),
    ):
        with pytest.raises(OutOfMemory, match="not enough memory to read the table"):
            from_frame(pa.table({"x": column}))


def test_the_data_is_not_blamed_for_a_failed_allocation():
    @reporting_memory("read")
    def read():
        try:
            pa.allocate_buffer(2**60)
        except pa.ArrowException:
            raise TableError("The column cannot be committed.") from None

    with pytest.raises(OutOfMemory):
        read()


@pytest.mark.parametrize("name", ["q", 'say "q"\\\x1b'])
@pytest.mark.parametrize("values", [[1.2e-19, 3.4e-19], [1e14 + 1 / 3, 0.25]])
def test_the_suggested_scale_works(name, values):
    frame = pd.DataFrame({name: values})
    with pytest.raises(TableError) as refused:
        from_frame(frame, scales={name: 15})
    scales = ast.literal_eval(re.search(r"scales=(\{.*\})", refused.value.todo)[1])
    assert from_frame(frame, scales=scales).column(name).type.rounded


def test_the_suggested_name_of_a_tuple_column_works(project):
    groups = pd.DataFrame({"k": [1, 1], "v": [1, 2]}).groupby("k").agg({"v": ["sum"]})
    with pytest.raises(StatementError) as refused:
        zkp.sum(("v", "sum"))
    name = ast.literal_eval(re.search(r'write sum\((".*")\)\.', refused.value.todo)[1])
    assert " is 3" in project.prove(groups, [zkp.sum(name)]).sentence


def test_errors_escape_control_characters():
    error = TableError("a\x1b[31m", why="b\u202e", todo="c\nError: d")
    assert str(error) == r"a\x1b[31m b\u202e c\nError: d"


def test_escapes_do_not_depend_on_what_this_interpreter_has_assigned():
    assigned = [chr(each) for each in range(0x20000) if unicodedata.category(chr(each)) != "Cn"]
    assert all((printable(each) == each) == each.isprintable() for each in assigned)
    assert printable("\U0001fae9") == "\U0001fae9"  # an emoji of Unicode 16


def test_a_receipt_is_not_saved_under_the_suffix_of_another_format(project, tmp_path):
    receipt = project.commit(FRAME).receipt
    data = tmp_path / "loans.CSV"
    data.write_text("x\n1\n")
    for path in (tmp_path / "r.pdf", data):
        with pytest.raises(ReceiptError, match=r"ends in \.zkp, or in \.html"):
            receipt.save(path)
    assert data.read_text() == "x\n1\n"
    assert not (tmp_path / "r.pdf").exists()
    for name in ("r.json", "r.2024"):
        assert zkp.verify(receipt.save(tmp_path / name))
