"""Pins the circuits that receipts of version 10 add. It makes no proofs. Run it once, with the released build:

python -m tests.compatibility.generate_shortcut_pins tests/compatibility/plan_pins/shortcuts.json.xz
"""

import json
import lzma
import sys
from dataclasses import replace
from pathlib import Path
from unittest.mock import patch

import numpy as np
import pandas as pd

from tests.compatibility.generate_plan_pins import bound, statement_pin
from tests.statements.plans.test_shortcuts import AMOUNTS, CASES, KEPT, two_windows
from zkp_nb.circuits.plans import shortcuts
from zkp_nb.proving.statements.plans.statement import state_plan
from zkp_nb.table import ColumnType, from_frame

REPEATS = (1, 50, 3_000, 12_000)
"""Of six rows. Circuits change above 256, 16,384 and 65,536 rows."""


def cases():
    """Yields a name, a plan, its table and its result."""
    for repeats in REPEATS:
        for name, (plan, columns, values, _) in CASES.items():
            table = {column: np.tile(cells, repeats) for column, cells in columns.items()}
            result = np.tile(values, repeats)
            if name.startswith("standardised"):  # The sample variance depends on the number of rows.
                result = (table["x"] - np.nanmean(table["x"])) / np.nanstd(table["x"], ddof=1)
            yield f"{name}, {6 * repeats} rows", plan, table, result
    spread = np.sqrt(np.nanvar(AMOUNTS, ddof=1) + KEPT.mean())
    yield "two windows", two_windows(0), {"x": AMOUNTS}, (KEPT - np.nanmean(AMOUNTS)) / spread


def pin(plan, columns, values):
    records = {}

    def commit(table, name):
        committed = bound(table, name)
        records[committed.dataset_id] = committed.record
        return committed

    source = replace(
        commit(from_frame(pd.DataFrame(columns)), "t"), _newest_format=shortcuts.SHORTCUTS_FORMAT
    )
    output = commit(from_frame(pd.DataFrame({"r": values}), types={"r": ColumnType("float64")}), "result")
    with patch.object(shortcuts, "MIN_ROWS", 2):
        statement = state_plan(plan, {"t": source}, replace(output, commit=commit))
    assert statement.shortcuts
    return statement_pin(statement, records)


def main(target):
    if target.exists():
        sys.exit(f"{target} exists. Released pins are never regenerated.")
    pins = {name: pin(*case) for name, *case in cases()}
    target.write_bytes(lzma.compress(json.dumps(pins).encode(), preset=9))


if __name__ == "__main__":
    main(Path(sys.argv[1]))
