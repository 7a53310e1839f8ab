"""The kinds that are listed as row-local are: parts of a table give the witness and the statement of the whole."""

from dataclasses import replace
from functools import cache

import numpy as np
import pytest

from tests.compatibility.examples import EXAMPLES, VARIANTS
from tests.soundness.search.target import Target
from zkp_nb.circuits.programs.ranges import has_multiplicities
from zkp_nb.circuits.statement import kinds
from zkp_nb.circuits.type_safety import unproven_types
from zkp_nb.formats.cells.encoding import FIELD_MODULUS, to_ints
from zkp_nb.proving.distributed.worker import LocalRows, with_rows, witness_of_rows
from zkp_nb.proving.row_local import is_row_local, of_all_rows
from zkp_nb.proving.statements.type_safety import type_statements
from zkp_nb.table import Table

NAMES = """sum mean-several variance nulls between not_null conforms filter filter-string filter-columns
filter-large drop_nulls""".split()  # noqa: SIM905


@cache
def target_of(name, variant):
    return Target(EXAMPLES[name].frames(variant))


def some_rows(table, rows):
    rows = np.array([each for each in rows if each < table.n_rows], np.int64)
    return Table(len(rows), tuple(each.take(rows) for each in table.columns))


def elements(cells):
    return [each % FIELD_MODULUS for each in to_ints(cells)]


def test_every_kind_has_an_example():
    row_local = {kind for kind, cls in kinds().items() if cls.row_local}
    assert {target_of(name, "nullable").statement.kind for name in NAMES} == row_local - {"column-types"}


@pytest.mark.parametrize("variant", VARIANTS)
@pytest.mark.parametrize("name", NAMES)
def test_the_witnesses_of_parts_make_up_that_of_the_whole(name, variant):
    target = target_of(name, variant)
    records, tables = target.records, {name: each.table for name, each in target.subjects.items()}
    parts = ([0, 3, 4], [1, 2, 5], [6, 7])
    for statement in (target.statement, *type_statements(unproven_types(target.statement, records))):
        assert is_row_local(statement)
        layouts = statement.layouts(records)
        wholes = statement.witness(records, tables, layouts)
        for layout, program, whole in zip(layouts, statement.programs(records, layouts), wholes, strict=True):
            if not program.aux:
                continue
            local = [
                {name: LocalRows(some_rows(each, rows)) for name, each in tables.items()} for rows in parts
            ]
            found = [witness_of_rows(statement, records, layout, each) for each in local]
            found = [each for each in found if each is not None]  # the output of a filter is shorter
            if has_multiplicities(program):
                assert np.array_equal(sum(each.pop() for each in found), whole.pop())
            for rows, own in zip(parts, found, strict=False):
                expected = [[cell for at, cell in enumerate(elements(each)) if at in rows] for each in whole]
                assert [*map(elements, own)] == expected


@pytest.mark.parametrize("name", ["sum", "mean-several", "variance", "nulls", "between"])
def test_the_statements_about_parts_give_that_about_the_whole(name):
    target = target_of(name, "nullable")
    ((claim,), (subject,)) = EXAMPLES[name].frames("nullable").claims, target.subjects.values()
    halves = [some_rows(subject.table, rows) for rows in (range(4), range(4, 8))]
    statements = [
        claim.state(replace(subject, record=with_rows(subject.record, 4), table=each)) for each in halves
    ]
    assert of_all_rows(statements).canonical() == target.statement.canonical()


def test_nothing_follows_from_parts_for_other_kinds():
    statement = target_of("unique", "plain").statement
    assert of_all_rows([statement, statement]) is None
