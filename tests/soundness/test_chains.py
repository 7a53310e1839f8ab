"""Steps that are each true modulo r, and together lead past it.

Type proofs stop such a chain at its first ill-typed table. Entries of format version 1 have none: a trace doubts them.
"""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from math import prod

import numpy as np
import pandas as pd
import pytest

import zkp_nb as zkp
from tests.soundness.chains_helpers import proven
from zkp_nb.circuits.arguments import col
from zkp_nb.circuits.expressions.polynomials import constants_as_literals
from zkp_nb.circuits.facts.sums import Sums, Total
from zkp_nb.circuits.groups.aggregates import Aggregate
from zkp_nb.circuits.groups.tables import GroupTable
from zkp_nb.circuits.rows.subsets import SameRows
from zkp_nb.errors import StatementFalse
from zkp_nb.formats.cells.encoding import FIELD_MODULUS, Cells, ints_to_field_bytes
from zkp_nb.legacy.columns.derive import Derive, Derived
from zkp_nb.proving.claims import conforms
from zkp_nb.proving.project import Project
from zkp_nb.proving.project.committed_tables import Content
from zkp_nb.proving.types import TypeProver
from zkp_nb.receipt import Dataset, Receipt
from zkp_nb.table import Column, ColumnType, Part, Table

AMOUNTS = [3, 5, 7]
BITS = 60


@pytest.fixture
def without_type_proofs(monkeypatch: pytest.MonkeyPatch) -> None:
    """A prover that writes entries of format version 1."""
    monkeypatch.setattr(TypeProver, "proofs_for", lambda *_: ())


def committed(project: Project, name: str, columns: Mapping[str, Sequence[int]]) -> str:
    """The id of a table whose record says that it holds whole numbers of 64 bits, whatever they are."""
    table = Table(
        len(next(iter(columns.values()))),
        tuple(
            Column(column, ColumnType.integer(), False, (Part("value", cells(numbers)),))
            for column, numbers in columns.items()
        ),
    )
    return project._tables.commit(Content(table, [], table.digest), name)[0].id


def cells(numbers: Sequence[int]) -> Cells:
    """Numbers modulo r, in 64 bits where they have no more."""
    half = FIELD_MODULUS // 2
    found = [(each + half) % FIELD_MODULUS - half for each in numbers]
    return np.array(found) if max(map(abs, found)) < 2**63 else ints_to_field_bytes(found)


def multiplied(project: Project, factor: int, *, vouched: bool = False) -> tuple[str, list[Receipt]]:
    """A column `due` that is each amount times a factor: five steps that shift it by 60 bits and add some more.

    Args:
        vouched: each table has the rows of another one, too, of which nobody knows where it came from.
    """
    source, receipts, due = committed(project, "amounts", {"amount": AMOUNTS}), [], 0
    for step in reversed(range(5)):
        digit = (factor >> step * BITS) % 2**BITS
        formula = col("amount") * digit
        if step < 4:
            formula = col("due") * 2**BITS + formula
        due = (due << BITS) + digit
        rows = {"amount": AMOUNTS, "due": [x * due for x in AMOUNTS]}
        after = committed(project, f"due {5 - step}", rows)
        if vouched:
            other = committed(project, f"voucher {5 - step}", rows)
            receipts.append(proven(project, SameRows(inputs=(other,), outputs=(after,), columns=None)))
        columns = tuple(
            Derived(name=name, formula=constants_as_literals(each.formula))
            for name, each in (("amount", col("amount")), ("due", formula))
        )
        receipts.append(proven(project, Derive(inputs=(source,), outputs=(after,), columns=columns)))
        source = after
    return source, receipts


def test_a_chain_that_leaves_its_types_has_no_proof(project: Project) -> None:
    with pytest.raises(StatementFalse):
        multiplied(project, FIELD_MODULUS - 1)


@pytest.mark.usefixtures("without_type_proofs")
def test_a_false_sum_behind_steps_that_lead_past_the_order_of_the_field(project: Project) -> None:
    """What is due is a multiple of amounts above 0, and adds up to -15. The last table even conforms to its types."""
    last, receipts = multiplied(project, FIELD_MODULUS - 1)
    false = Sums(inputs=(last,), columns=(Total(column="due", sum="-15"),))
    receipts.append(proven(project, false, conforms().state(project._tables.bound_table(last))))
    trace = zkp.trace(receipts, allow="assumed-types")
    answer = trace.came_from("due 5", "amounts")
    assert (trace.ok, answer.ok) == (False, False)
    assert not trace.came_from("due 5", "amounts", allow_asserted=True)
    assert "The numbers in due may be false" in answer.sentence
    assert "A receipt that `due 3` conforms to its types would rule that out." in answer.sentence
    assert trace.came_from("due 3", "amounts"), "as far as nothing can have come round"


@pytest.mark.usefixtures("without_type_proofs")
def test_tables_from_nowhere_vouch_for_no_numbers(project: Project) -> None:
    _, receipts = multiplied(project, FIELD_MODULUS - 1, vouched=True)
    trace = zkp.trace(receipts, allow="assumed-types")
    assert not trace.reservations
    assert not trace.came_from("due 5", "amounts")
    assert not trace.ok
    assert "The numbers in due may be false" in str(trace)
    assert trace.came_from("due 5", "voucher 5"), "which is another question"


@pytest.mark.usefixtures("without_type_proofs")
def test_a_false_sum_of_means_that_are_fractions(project: Project) -> None:
    """A mean that is not rounded is a sum over a number of rows, whatever cell that is; fractions of many kinds add up
    to any number, though all amounts are small."""
    sizes = [each for each in range(2, 170) if all(each % other for other in range(2, each))]
    whole = prod(sizes)
    wanted = 5 * whole + FIELD_MODULUS
    sums = [wanted * pow(whole // size, -1, size) % size for size in sizes]
    rest = wanted - sum(total * (whole // size) for total, size in zip(sums, sizes, strict=True))
    sums[0] += rest // whole * sizes[0]
    groups = [number for number, size in enumerate(sizes) for _ in range(size)]
    amounts = [
        total if row == 0 else 0 for total, size in zip(sums, sizes, strict=True) for row in range(size)
    ]
    means = [total * pow(size, -1, FIELD_MODULUS) for total, size in zip(sums, sizes, strict=True)]
    assert sum(total / size for total, size in zip(sums, sizes, strict=True)) > 10**9

    source = committed(project, "sales", {"shop": groups, "amount": amounts})
    output = committed(project, "shops", {"shop": range(len(sizes)), "amount": means})
    mean = Aggregate(name="amount", function="mean", column="amount")
    receipts = [
        proven(project, conforms().state(project._tables.bound_table(source))),
        proven(project, GroupTable(inputs=(source,), outputs=(output,), by=("shop",), aggregates=(mean,))),
        proven(project, Sums(inputs=(output,), columns=(Total(column="amount", sum="5"),))),
    ]
    trace = zkp.trace(receipts, allow="assumed-types")
    assert (trace.ok, trace.reservations) == (False, ())
    assert "A receipt that `shops` conforms to its types would rule that out." in str(trace)


def products(project: Project) -> tuple[list[Receipt], Dataset]:
    """Five honest steps that each multiply a column, and the table after the second."""
    frame = pd.DataFrame({"a": [3, 5, 7], "b": [2, 4, 6]})
    columns = (
        Derived(name="a", formula=(col("a") * col("b")).formula),
        Derived(name="b", formula=col("b").formula),
    )
    receipts, tables = [], [project.commit(frame, "source")]
    for step in range(1, 6):
        frame = frame.assign(a=frame.a * frame.b)
        tables.append(project.commit(frame, f"step {step}"))
        receipts.append(
            proven(project, Derive(inputs=(tables[-2].id,), outputs=(tables[-1].id,), columns=columns))
        )
    return receipts, tables[2]


def test_a_long_chain_with_type_proofs_is_not_in_doubt(project: Project) -> None:
    assert zkp.trace(products(project)[0]).came_from("step 5", "source")


@pytest.mark.usefixtures("without_type_proofs")
def test_a_long_chain_without_is_in_doubt_until_a_table_on_the_way_conforms(project: Project) -> None:
    receipts, middle = products(project)
    trace = zkp.trace(receipts, allow="assumed-types")
    assert trace.came_from("step 2", "source"), "an honest pipeline of a few products"
    assert not trace.came_from("step 5", "source")
    receipts.append(proven(project, conforms().state(project._tables.bound_table(middle.id))))
    assert zkp.trace(receipts, allow="assumed-types").came_from("step 5", "source")
