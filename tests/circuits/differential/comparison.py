"""Finds the exact result of a case under each choice, and compares them with each other and with DuckDB's.

A circuit checks a result and does not return one. So each choice is offered DuckDB's result first. If that is not
exact, it is offered the rows in its own witness, and the results of the other choices.
"""

from __future__ import annotations

import re
from dataclasses import dataclass, field
from datetime import date, datetime, time
from enum import StrEnum
from functools import cache
from math import isclose
from typing import NamedTuple

import duckdb
import pyarrow as pa
import sqlglot
from sqlglot import exp

from tests.circuits.differential.choices import OPTIONS, TYPES, Choices, covering_choices
from tests.circuits.differential.partitions import PartitionProver
from tests.circuits.differential.single_table import SingleTableProver
from zkp_nb.circuits.freedom import MAX_ABSOLUTE, Cause
from zkp_nb.circuits.plans.circuit import LATEST, USUAL
from zkp_nb.errors import StatementError, StatementFalse, TableError
from zkp_nb.formats.plan.operators import Join, operators_of, tables_of
from zkp_nb.formats.plan.ties import tie_sensitive_operators
from zkp_nb.frontends.sql import plan_of


class Verdict(StrEnum):
    AGREES = "one exact result, and DuckDB's"
    # A plan uses real numbers where DuckDB rounds (docs/specification/sql.md).
    # The choices must still agree with each other.
    MARGIN = "one exact result; DuckDB's rounds at a boundary, and is proven as weak"
    ROUNDING = "one exact result; DuckDB's differs, but not with numbers that floats hold exactly"
    OPTIMIZER = "one exact result, and DuckDB's only without its optimizer"
    DUCKDB_ERROR = "one exact result; DuckDB raises an error"
    INVALID = "not compared: DuckDB refuses the query"
    NO_PLAN = "not compared: no plan"
    NOT_EXACT = "not compared: weak or refused under all choices"
    TIES = "not compared: the prover finds no order of tied rows that gives the result"
    TWO_RESULTS = "FAULT: two exact results"
    WRONG = "FAULT: the exact result is not DuckDB's"
    FALSE = "FAULT: a choice calls every result false"
    CRASH = "FAULT: a crash, or a witness that breaks a constraint"


class Outcome(NamedTuple):
    """What one choice gives.

    Attributes:
        grade: `exact`, `weak`, `refused`, `false` if it rejects every result that it was offered, or `crashed`.
        is_rounding: it proves DuckDB's result too, as a weak one in which floating point decided a boundary case.
    """

    grade: str
    result: pa.Table | None = None
    reason: str = ""
    is_rounding: bool = False

    def __str__(self):
        return f"{self.grade} {self.reason if self.result is None else rows_of(self.result)}"


@dataclass
class Comparison:
    verdict: Verdict
    expected: pa.Table | None = None
    outcomes: dict[Choices, Outcome] = field(default_factory=dict)
    subjects: tuple[str, ...] = ()

    @property
    def is_fault(self):
        return self.verdict.startswith("FAULT")

    def __str__(self):
        groups = {}
        for choices, outcome in self.outcomes.items():
            groups.setdefault(str(outcome), []).append(str(choices))
        lines = [f"  {', '.join(names)}: {outcome}" for outcome, names in groups.items()]
        return "\n".join(
            [f"  DuckDB: {'an error' if self.expected is None else rows_of(self.expected)}", *lines]
        )


@cache
def _database(optimizes):
    database = duckdb.connect(config={"threads": 1})
    database.execute("CREATE MACRO nan_as_null(x) AS CASE WHEN CAST(x AS VARCHAR) NOT LIKE '%nan' THEN x END")
    if not optimizes:
        database.execute("PRAGMA disable_optimizer")
    return database


def _with_null_for_undefined(query):
    """The query with null for a division by zero and for NaN, which is how docs/specification/sql.md defines them."""
    tree = sqlglot.parse_one(query, "duckdb")
    for node in reversed([*tree.find_all(exp.Add, exp.Sub, exp.Mul, exp.Div, exp.IntDiv, exp.Mod, exp.Pow)]):
        if isinstance(node, exp.Div | exp.IntDiv | exp.Mod):
            node.set("expression", exp.func("nullif", node.expression, "0"))
        node.replace(exp.func("nan_as_null", node.copy()))
    return tree.sql("duckdb")


def duckdb_result(case, *, optimizes=True):
    """DuckDB's result, and True. After an error such as an overflow, an empty table with its columns, and False."""
    database = _database(optimizes)
    for name, table in case.tables.items():
        database.register("frame", table)
        database.execute(f"CREATE OR REPLACE TABLE {name} AS FROM frame")
    may_be_undefined = re.search(r"[/%]|(?i:pow)|\binf\b", str(case))
    relation = database.sql(_with_null_for_undefined(case.query) if may_be_undefined else case.query)
    try:
        return pa.table(relation), True
    except duckdb.Error, OSError:
        return pa.table(relation.limit(0)), False


def rows_of(table):
    """The rows as a sorted list. The circuit itself checks the order of a sorted result."""

    def sort_key(row):
        return [(cell is None, float(f"{cell:.6g}") if isinstance(cell, float) else cell) for cell in row]

    columns = (
        [datetime.combine(cell, time()) if type(cell) is date else cell for cell in cells]
        for cells in table.to_pydict().values()
    )
    return sorted(zip(*columns, strict=True), key=sort_key)


def have_same_rows(first, second):
    def is_same(a, b):
        return isclose(a, b, abs_tol=MAX_ABSOLUTE) if type(a) is type(b) is float else a == b

    return first is second or (
        len(first) == len(second)
        and all(all(map(is_same, *rows)) for rows in zip(rows_of(first), rows_of(second), strict=True))
    )


def _claim(prover, choice, result):
    try:
        causes = prover.claim(choice.output_table(result))
    except StatementFalse as error:
        return Outcome("false", reason=error.what)
    except (StatementError, TableError) as error:
        return Outcome("refused", reason=error.what)
    return Outcome("weak" if causes else "exact", result, is_rounding=Cause.MARGIN in causes)


def _outcome(prover, choice, expected, others):
    best = first = _claim(prover, choice, expected)
    if first.grade in ("exact", "refused"):
        return first
    for result in (prover.witness_result(expected.schema), *others):
        if result is not None and not result.equals(expected):
            outcome = _claim(prover, choice, result)._replace(is_rounding=first.is_rounding)
            if outcome.grade == "exact":
                return outcome
            best = outcome if best.grade == "false" else best
    return best


def _subjects(case, plan):
    """The subjects of the choices that can make a difference to this case."""
    applies = {
        "joins": any(isinstance(operator, Join) for operator in operators_of(plan)),
        "strings": re.search(r"\bs\b|(?<!DATE)(?<!STAMP) '|VARCHAR", case.query),
    }
    return tuple(subject for subject in OPTIONS if applies.get(subject, True))


def compare(case, runs=None, *, version=LATEST, checks_witness=True):
    """Compares the results under some `Choices`, by default under every option."""
    kinds = {
        name: {column.name: TYPES[column.type].kind for column in table.schema}
        for name, table in case.tables.items()
    }
    schemas = {name: table.column_names for name, table in case.tables.items()}
    try:
        expected, is_answered = duckdb_result(case)
    except duckdb.Error, OSError:
        return Comparison(Verdict.INVALID)
    try:
        plan = plan_of(case.query, schemas, kinds)
    except StatementError:
        return Comparison(Verdict.NO_PLAN)
    outcomes, results, subjects = {}, [], _subjects(case, plan)
    # The prover of partitions has no earlier version.
    splittable = [name for name in tables_of(plan) if len(case.tables[name]) and version >= USUAL]
    pending = [*(runs or covering_choices(case.query, subjects, splittable))]
    while pending:
        choice = pending.pop(0)
        tables = {name: choice.input_table(name, case.tables[name]) for name in tables_of(plan)}
        if partitioned := {*choice.partitioned} & {*splittable}:
            prover = PartitionProver(plan, tables, partitioned, checks_witness)
        else:
            prover = SingleTableProver(plan, tables, version, checks_witness)
        proven = [outcome.result for outcome in outcomes.values() if outcome.result is not None]
        try:
            with choice.in_effect():
                outcome = _outcome(prover, choice, expected, proven)
        except Exception as error:  # noqa: BLE001 (reported with its case)
            outcome = Outcome("crashed", reason=repr(error))
        if outcome.grade == "false" and choice.arithmetic == "floating":
            # Floats can be off by more than any margin, as in (2^53 + 1) % 2. The other options must still work.
            outcome = outcome._replace(grade="refused")
            pending.append(choice._replace(arithmetic="real"))
        outcomes[choice] = outcome
        if outcome.grade == "exact" and not any(have_same_rows(outcome.result, known) for known in results):
            results.append(outcome.result)
    expected = expected if is_answered else None
    verdict = _verdict(expected, results, outcomes.values())
    if verdict is Verdict.WRONG:
        # DuckDB's optimizer has faults too, such as two rows for a LIMIT 1 above a left join.
        plain, is_answered = duckdb_result(case, optimizes=False)
        verdict = Verdict.OPTIMIZER if is_answered and have_same_rows(results[0], plain) else verdict
    if verdict is Verdict.WRONG and (binary := case.with_binary_numbers()) != case:
        unrounded = compare(binary, outcomes, version=version, checks_witness=False)
        verdict = Verdict.ROUNDING if unrounded.verdict is Verdict.AGREES else verdict
    if verdict is Verdict.FALSE and not results and tie_sensitive_operators(plan, schemas):
        verdict = Verdict.TIES
    return Comparison(verdict, expected, outcomes, subjects)


def _verdict(expected, results, outcomes):
    grades = [outcome.grade for outcome in outcomes]
    if len(results) > 1:
        return Verdict.TWO_RESULTS
    if "crashed" in grades:
        return Verdict.CRASH
    if "false" in grades and (results or expected is not None):
        return Verdict.FALSE
    if not results:
        return Verdict.NOT_EXACT
    if expected is None:
        return Verdict.DUCKDB_ERROR
    if have_same_rows(results[0], expected):
        return Verdict.AGREES
    has_margin = any(outcome.grade == "exact" and outcome.is_rounding for outcome in outcomes)
    return Verdict.MARGIN if has_margin else Verdict.WRONG
