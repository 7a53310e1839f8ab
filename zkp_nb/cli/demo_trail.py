"""The first job of `zkp demo`: cleans the signed flights, saves the frame's trail, and then forges a step of it."""

from __future__ import annotations

import base64
from collections.abc import Iterator
from contextlib import closing, contextmanager, redirect_stderr
from io import StringIO
from pathlib import Path
from typing import TYPE_CHECKING, Final

import zkp_nb as zkp
from zkp_nb.formats.embedded import embedded_receipts, with_checksum
from zkp_nb.formats.receipt import ReceiptFile
from zkp_nb.formats.trails import TrailManifest
from zkp_nb.ledger.keys import required_signer
from zkp_nb.notebook import session
from zkp_nb.proving.project import Project
from zkp_nb.verification.trails.chain import read_chain

if TYPE_CHECKING:
    import pandas as pd

TRAIL: Final = "cleaned.html"
STEPS: Final = 'flown = departures.dropna(subset=["dep_delay"]), and cleaned = flown[flown.distance >= 200]'


def save_cleaned_trail(departures: pd.DataFrame) -> pd.DataFrame:
    """Takes the `STEPS`, writes their trail, and returns the last frame.

    The demo is no notebook, whose code would be read. So it names each step as a claim.
    """
    flown = departures.dropna(subset=["dep_delay"])
    cleaned = flown[flown.distance >= 200]
    with _own_project() as project:
        project.prove(flown, [zkp.filter("dep_delay is not null")], name="flown", parents=departures)
        project.prove(cleaned, [zkp.filter("distance >= 200")], name="cleaned", parents=flown)
        zkp.of(cleaned).save_trail(TRAIL)
    return cleaned


def write_forged_trail(cleaned: pd.DataFrame, path: Path) -> None:
    """Passes off a frame without long delays as the result of the last step, with a valid log and a valid seal."""
    chain = read_chain(Path(TRAIL))
    assert chain
    manifest = chain.last
    *earlier, last = (ReceiptFile.parse(content) for _, content in embedded_receipts(TRAIL))
    # The project would tell the reporter that this frame does not continue the trail.
    with _own_project() as project, redirect_stderr(StringIO()):
        doctored = project.commit(cleaned.assign(dep_delay=cleaned.dep_delay.clip(upper=15)), "cleaned")
        statement = dict(last.entry)["statement"] | {"outputs": [doctored.id]}
        entry = last.entry.model_copy(update={"statement": statement})
        # The reporter keeps the ledger, and so can skip its check.
        forged = project.receipt(project.ledger.append(entry, verifier=lambda *_: None)).file
    resealed = TrailManifest.of(doctored.id, [*earlier, forged]).sealed(
        manifest.statements, required_signer()
    )
    html = Path(TRAIL).read_bytes().rpartition(b"<!--")[0]
    for honest, other in ((last.to_bytes(), forged.to_bytes()), (manifest.canonical(), resealed.canonical())):
        html = html.replace(base64.b64encode(honest), base64.b64encode(other))
    path.write_bytes(with_checksum(html))


@contextmanager
def _own_project() -> Iterator[Project]:
    with closing(Project.open()) as project, session.using(project):
        yield project
