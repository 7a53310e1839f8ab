"""Saves forged and honest fills of format 10. It needs the build of 0.5.0, whose prover states a fill with a gap.

python tests/compatibility/generate_forged_fills.py tests/compatibility/forged/fills
"""

import sys
from contextlib import closing
from pathlib import Path
from tempfile import TemporaryDirectory
from unittest.mock import patch

import numpy as np
import pandas as pd

import zkp_nb as zkp
from zkp_nb.circuits.plans import shortcuts
from zkp_nb.circuits.plans.floats import decoding, filling
from zkp_nb.formats.cells.columns import Column
from zkp_nb.formats.cells.encoding import float_codes
from zkp_nb.proving.project import committed_tables
from zkp_nb.table import ColumnType, Table, from_frame
from zkp_nb.util.float_codes import code_of

STORED = np.array([1 / 3, np.nan, 22 / 7, 2 / 9, 5 / 3, np.nan])
CODE_OF_NAN = code_of(np.inf) + 2**51


def prove(project, name, table, total, output):
    project.commit(table, f"{name} source")
    query = zkp.query(f"SELECT coalesce(x, {total}) AS x FROM t", t=table)
    return project.prove(output, [query], name=name)


def zero_for_the_mean(project):
    table = pd.DataFrame({"x": STORED * 2e-14})
    with patch.object(filling, "code_of", lambda _: code_of(0.0)):
        return prove(project, "zeros", table, "avg(x) OVER ()", table[["x"]].fillna(0.0))


def honest_mean(project):
    table = pd.DataFrame({"x": STORED * 2e-14})
    return prove(project, "means", table, "avg(x) OVER ()", table.fillna(table.x.mean()))


def with_an_infinity():
    return pd.DataFrame({"x": STORED, "y": [1 / 3, np.inf, 2 / 7, 1 / 9, 1 / 7, 1 / 11]})


def honest_infinity(project):
    table = with_an_infinity()
    return prove(project, "infinities", table, "max(y) OVER () * 3", table[["x"]].fillna(np.inf))


def nan_for_infinity(project):
    cells = np.where(np.isnan(STORED), np.uint64(CODE_OF_NAN), float_codes(np.nan_to_num(STORED)))
    table = with_an_infinity()
    output = table[["x"]].fillna(np.inf)
    floats_of = decoding.floats_of

    def with_nans(frame, **options):
        if frame.shape == output.shape:
            return Table(len(frame), (Column.of("x", ColumnType("float64"), [cells], None),))
        return from_frame(frame, **options)

    def nan_as_infinity(rows, code):
        return np.nan_to_num(floats_of(rows, code), nan=np.inf, posinf=np.inf)

    with (
        patch.object(filling, "code_of", lambda _: CODE_OF_NAN),
        patch.object(decoding, "floats_of", nan_as_infinity),
        patch.object(committed_tables, "from_frame", with_nans),
    ):
        return prove(project, "nans", table, "max(y) OVER () * 3", output)


def main(folder):
    folder.mkdir(exist_ok=True)
    for make in zero_for_the_mean, honest_mean, nan_for_infinity, honest_infinity:
        with (
            TemporaryDirectory() as scratch,
            closing(zkp.Project(scratch)) as project,
            patch.object(shortcuts, "MIN_ROWS", 2),
        ):
            receipt = make(project)
            verdict = receipt.verify(verifier="both")
            assert (receipt.file.version, verdict.exact) == (10, True), verdict
            receipt.save(folder / f"{make.__name__}.zkp")


if __name__ == "__main__":
    main(Path(sys.argv[1]))
