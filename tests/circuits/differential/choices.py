"""The choices of a prover. Each overrides what the honest prover would pick, and leaves the lowering as it is."""

from __future__ import annotations

from contextlib import ExitStack, contextmanager
from functools import partial
from itertools import islice
from random import Random
from typing import NamedTuple
from unittest.mock import patch

import pyarrow as pa

from tests.circuits.statements.plans.scans.tiny import as_many_rows
from zkp_nb.circuits.plans import (
    ascending_keys,
    column_types,
    joins,
    lowering,
    one_hot,
    ordered_balances,
    rows,
)
from zkp_nb.circuits.plans.circuit import WIDTHS, Circuit, Subject
from zkp_nb.circuits.plans.floats import compact
from zkp_nb.circuits.plans.floats.leeway import Leeway
from zkp_nb.circuits.plans.joins import Strategy
from zkp_nb.proving.statements.plans import settings, statement
from zkp_nb.table import ColumnType, from_frame

TYPES = {
    pa.int64(): ColumnType.integer(),
    pa.decimal128(9, 2): ColumnType.decimal(2),
    pa.float64(): ColumnType("float64"),
    pa.string(): ColumnType("text"),
    pa.bool_(): ColumnType("bool"),
    pa.date32(): ColumnType("date"),
    pa.timestamp("us"): ColumnType.timestamp(),
}


OPTIONS = {
    "windows": ("tight", "off", "loose"),
    "width": WIDTHS,
    "columns": ("plain", "narrow", "nullable"),
    "joins": ("cheapest", "pairs", "match", "reversed"),
    "strings": ("packed", "hashed", "mixed"),
    "arithmetic": ("real", "floating"),
    "gadgets": ("small", "large", "scans"),
    "defaults": ("unused", "taken"),
}
"""The first option is the honest prover's."""

HASHED_TABLES = {"packed": (), "hashed": ("t", "u", "result"), "mixed": ("t",)}


class Choices(NamedTuple):
    """One way to prove a plan: one of the `OPTIONS` for each subject, and the tables that are partitioned."""

    windows: str = "tight"
    width: int = WIDTHS[0]
    columns: str = "plain"
    joins: str = "cheapest"
    strings: str = "packed"
    arithmetic: str = "real"
    gadgets: str = "small"
    defaults: str = "unused"
    partitioned: tuple[str, ...] = ()

    def __str__(self):
        changed = self._asdict().items() - self._field_defaults.items()
        return " ".join(f"{subject}={option}" for subject, option in sorted(changed)) or "default"

    @contextmanager
    def in_effect(self):
        follow = Leeway.follow
        overrides = [
            patch.object(settings, "hides_magnitudes", lambda: self.windows == "off"),
            patch.object(statement, "Circuit", partial(ChoosingCircuit, self)),
            patch.object(statement, "WIDTHS", WIDTHS[WIDTHS.index(self.width) :]),
        ]
        if self.defaults == "taken":
            overrides += [settings.withholding_choices()]
        if self.arithmetic == "floating":
            overrides += [patch.object(Leeway, "follow", lambda leeway, own: follow(leeway, own or "numpy"))]
        if self.gadgets == "large":
            # The row counts from which the prover picks limbs, spaces for groups, compact floats and ordered balances.
            overrides += [
                patch.object(module, "SMALL", 0)
                for module in (ascending_keys, column_types, joins, lowering, one_hot, rows)
            ]
            overrides += [
                patch.object(compact, "LARGE", 1),
                patch.object(ordered_balances, "MAX_COUNTED_ROWS", 1),
            ]
        if self.gadgets == "scans":
            overrides += [as_many_rows(), settings.publishing_values()]
        with ExitStack() as stack:
            for override in overrides:
                stack.enter_context(override)
            yield

    def input_table(self, name, frame):
        types = {field.name: TYPES[field.type] for field in frame.schema} | self._packed_types(name, frame)
        if self.columns == "narrow":
            integers = [column for column in types if types[column].kind == "int"]
            types |= {column: narrowest_type(frame[column].drop_null().to_pylist()) for column in integers}
        return from_frame(
            frame, types=types, nullable=frame.column_names if self.columns == "nullable" else ()
        )

    def output_table(self, frame):
        return from_frame(frame, types=self._packed_types("result", frame))

    def _packed_types(self, name, frame):
        return {
            column: ColumnType.packed(max([1, *(len(text.encode()) for text in cells if text)]))
            for column, cells in frame.to_pydict().items()
            if frame[column].type == pa.string() and name not in HASHED_TABLES[self.strings]
        }


def covering_choices(seed, subjects, tables):
    """The default, a few runs that together take every other option of these subjects, and one over partitions.

    The seed decides which options meet in a run, so many plans cover their combinations too.
    """
    random, count = Random(seed), max(len(OPTIONS[subject]) for subject in subjects) - 1
    runs = [{} for _ in range(count)]
    for subject in (subject for subject in subjects if subject != "defaults"):
        for run, option in zip(random.sample(runs, count), OPTIONS[subject][1:], strict=False):
            run[subject] = option
    if "defaults" in subjects:  # They would override the other options of a run.
        runs.append({"defaults": "taken"})
    if tables:
        partitioned = tuple(tables[: random.randint(1, 2)])
        runs.append(
            {"partitioned": partitioned, "strings": "hashed", "windows": random.choice(["tight", "off"])}
        )
    return [Choices(), *(Choices(**run) for run in runs)]


class ChoosingCircuit(Circuit):
    """A `loose` window is the second best, with a sign or a finer unit. A `reversed` join skips its first order."""

    def __init__(self, wanted, *args, **options):
        super().__init__(*args, **options)
        self._wanted, self._skips_order = wanted, False

    def choose(self, options, pick, reveals, subject=Subject.SIZE, suitable=None):
        def own_pick():
            if subject is Subject.WINDOW and self._wanted.windows == "loose":
                return [*islice(suitable(), 2)][-1]
            if subject is Subject.JOIN and self._wanted.joins == "reversed":
                self._skips_order = True
                return pick() or options - len(Strategy)
            return pick()

        return super().choose(options, own_pick, reveals, subject, suitable)

    def join_strategy(self, right_rows, cheapest):
        is_skipped, self._skips_order = self._skips_order, False
        if is_skipped or self._wanted.joins == "pairs":
            return Strategy.PAIRS
        return min(cheapest(), Strategy.MATCH) if self._wanted.joins == "match" else cheapest()


def narrowest_type(cells):
    low, high = min(cells, default=0), max(cells, default=0)
    types = (ColumnType.integer(bits, signed=low < 0) for bits in (8, 16, 32, 64))
    return next(type_ for type_ in types if type_.interval()[0] <= low and high <= type_.interval()[1])
