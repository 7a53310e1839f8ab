"""Pins the circuits that receipts of version 11 add, in versions 3 and 4 of `plan`. It makes no proofs.

    python -m tests.compatibility.generate_v11_pins tests/compatibility/plan_pins

Run it once, with the released build.
"""

import json
import lzma
import sys
from contextlib import ExitStack
from dataclasses import replace
from pathlib import Path
from typing import NamedTuple
from unittest.mock import patch

import numpy as np
import pandas as pd

from tests.circuits.statements.plans.building import P, S, T, X, number, ordered, select, where
from tests.compatibility import plan_features
from tests.compatibility.generate_plan_pins import bound, statement_pin
from zkp_nb.circuits.plans.shuffle_sums import SUMMED_SHUFFLES_FORMAT
from zkp_nb.circuits.programs.builder import Builder
from zkp_nb.formats.plan.expressions import Column, call
from zkp_nb.formats.plan.operators import Plan
from zkp_nb.formats.plan.shuffles import Shuffle
from zkp_nb.proving.statements.plans import settings
from zkp_nb.proving.statements.plans import statement as prover
from zkp_nb.proving.statements.plans.strict_types import with_strict_types
from zkp_nb.table import from_frame
from zkp_nb.table.padding import pad

SAMPLED_ROWS = (1, 8, 300, 17_000, 70_000)
"""Circuits change above 256, 16,384 and 65,536 rows. The last of these also has two blocks of weights."""

ROWS_OF_LARGER_BLOCKS = 2**20

RECIPES = (
    Shuffle(8, 7, draw=1, skip=3),
    Shuffle(8, 7, generator="default_rng"),
    Shuffle(8, 7, generator="default_rng", choice=3),
    Shuffle(8, 7, test=3, train=4, classes=(3, 5)),
    Shuffle(8, 7, folds=2, classes=(3, 5)),
    Shuffle(8, 0, generator="unshuffled", folds=2, classes=(3, 5)),
)

NUMBERS_OF_SCALE = {0: 7, 2: -4.25, 6: 0.125, 18: 0.123456789}


class Case(NamedTuple):
    """A plan over the table `t`, and its result.

    Attributes:
        formulas: of its shares, each after the number of rows.
        is_of_method: it is strict and withholds its choices, and its table is padded.
        widths: of its packed strings.
    """

    plan: Plan
    table: dict
    result: dict
    version: int
    formulas: tuple = ()
    is_of_method: bool = False
    widths: dict | None = None


def sample_case(rows, version):
    shuffle, size = Shuffle(rows, 7), -(-rows // 4)
    place = shuffle.to_call(P)
    plan = select(ordered(where(T, "<", place, number(size)), place), X)
    drawn = np.random.RandomState(7).permutation(rows)[:size]
    return Case(plan, {"x": np.arange(rows)}, {"x": drawn}, version, ((rows, "ceil 0.25"),))


def places_case(shuffles, version):
    """Gives each row its place in each shuffle. The column `x` has the ranks of a stratified one."""
    calls = {}
    places = {}
    for index, shuffle in enumerate(shuffles):
        calls[f"place {index}"] = shuffle.to_call(P, X) if shuffle.classes else shuffle.to_call(P)
        places[f"place {index}"] = list(shuffle.inverse_permutation())
    return Case(select(ordered(T, P), **calls), {"x": [6, 6, 6, 1, 1, 1, 1, 1]}, places, version)


def shuffle_cases(version):
    for rows in SAMPLED_ROWS:
        yield f"sample of {rows} rows", sample_case(rows, version)
    if version == 3:
        yield "larger blocks", sample_case(ROWS_OF_LARGER_BLOCKS, version)
    for shuffle in RECIPES:
        yield shuffle.recipe, places_case([shuffle], version)
    yield "two shuffles", places_case([Shuffle(8, 1), Shuffle(8, 2)], version)


def objects(*values, repeats=1):
    return pd.Series([*values] * repeats, dtype=object)


def reading_case(value, version, repeats=1):
    """Reads a number, a string, a null and a value of another kind."""
    plan = select(ordered(T, P), number=call("number_of", S), string=call("string_of", S))
    result = {
        "number": pd.array([value, None, None, None] * repeats, "Float64"),
        "string": objects(None, "n/a", None, None, repeats=repeats),
    }
    return Case(plan, {"s": objects(value, "n/a", None, True, repeats=repeats)}, result, version)


def mixed_cases(version):
    for scale, value in NUMBERS_OF_SCALE.items():
        yield f"reading, scale {scale}", reading_case(value, version)
    for repeats in (75, 4_250, 17_500):
        yield f"reading, {4 * repeats} rows", reading_case(4.5, version, repeats)
    if version > 3:
        yield "reading in a method", reading_case(4.5, version)._replace(is_of_method=True)

    table = {"s": objects(4.5, "n/a", None), "word": ["a", "b", "c"]}
    constant = select(ordered(T, P), out=call("coalesce", S, call("to_mixed", number("0.1"))))
    yield "to_mixed of a number", Case(constant, table, {"out": objects(4.5, "n/a", 0.1)}, version)
    words = select(ordered(T, P), out=call("coalesce", S, call("to_mixed", Column(name="word"))))
    hashed = Case(words, table, {"out": objects(4.5, "n/a", "c")}, version)
    yield "to_mixed of hashed strings", hashed
    yield "to_mixed of packed strings", hashed._replace(widths={"word": 8})


def pin(case):
    records = {}

    def commit(table, name):
        committed = bound(table, name)
        records[committed.dataset_id] = committed.record
        return committed

    table = from_frame(pd.DataFrame(case.table), widths=case.widths or {})
    result = from_frame(pd.DataFrame(case.result))
    with ExitStack() as stack:
        if case.is_of_method:
            result = with_strict_types(result, case.plan, {"t": bound(table, "t")})
            table = pad(table, 256)
            stack.enter_context(settings.strict_plans())
            stack.enter_context(settings.withholding_choices())
        # The prover would take the lowest version, and a verifier accepts any.
        stack.enter_context(patch.object(prover, "version_for", return_value=case.version))
        source = replace(commit(table, "t"), newest_format=SUMMED_SHUFFLES_FORMAT)
        output = replace(commit(result, "result"), commit=commit)
        statement = prover.state_plan(case.plan, {"t": source}, output, bound_formulas=case.formulas)
    assert (statement.format_version, len(statement.shares)) == (11, len(case.formulas))
    with plan_features.recording(statement) as features:
        statement.circuit(Builder(records))
    return statement_pin(statement, records) | {"features": sorted(features)}


def main(folder):
    for group, cases in ("shuffles", shuffle_cases), ("mixed", mixed_cases):
        target = folder / f"{group}.json.xz"
        if target.exists():
            sys.exit(f"{target} exists. Released pins are never regenerated.")
        pins = {}
        for version in (3, 4):
            for name, case in cases(version):
                pins[f"{name}, version {version}"] = pin(case)
        target.write_bytes(lzma.compress(json.dumps(pins).encode(), preset=9))


if __name__ == "__main__":
    main(Path(sys.argv[1]))
