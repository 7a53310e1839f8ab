"""Everyday code in many spellings is proven exactly.

Each file of `corpus/` has a first cell that commits frames, and then cells that each make `out` from them.
Where the data lie on a boundary or are tied, a comment `# weak:` quotes the weakness.
"""

from __future__ import annotations

import os
import re
import zlib
from pathlib import Path

import pytest

from zkp_nb.formats.records import AssertedEntry
from zkp_nb.notebook import frame_proofs, session

pytestmark = pytest.mark.slow("workflows", one_in=40)

REAL_PROOFS = 16
"""One in so many cases is proven; for the others the statement and its witness are made. All with `ZKP_NB_DEEP=1`."""


def cases():
    for path in sorted(Path(__file__).with_name("corpus").glob("*.txt")):
        setup, *cells = path.read_text("utf-8").split("# %%\n")
        for cell in cells:
            yield pytest.param(setup, cell, id=f"{path.stem}-{zlib.crc32(cell.encode()):08x}")


@pytest.mark.slow("workflows", one_in=120)
@pytest.mark.filterwarnings("ignore:`cut` is deprecated:DeprecationWarning")
@pytest.mark.parametrize(("setup", "cell"), [*cases()])
def test_a_cell_is_proven_exactly(notebook, setup, cell):
    notebook.run(setup)
    notebook.run(cell)
    receipts = []

    def prove():
        receipts.append(frame_proofs.prove(notebook.shell.user_ns["out"], (), variable="out", quiet=True))
        return receipts[0]

    if os.environ.get("ZKP_NB_DEEP") or zlib.crc32(cell.encode()) % REAL_PROOFS == 0:
        assert prove().verify()
    else:
        session.dry_run(prove)
    (receipt,) = receipts
    entry = receipt.file.entry
    why = (
        [entry.reason]
        if isinstance(entry, AssertedEntry)
        else [*receipt.weaknesses, *receipt.disclosed.withheld]
    )
    if weak := re.search("# weak: (.*)", cell):
        assert not receipt.exact
        assert weak[1] in " ".join(receipt.weaknesses)
    else:
        assert receipt.exact, f"{cell}\n{' '.join(why)}"
    assert entry.statement["outputs"]
