"""Works out what `zkp check` would be given for the files that a reader has added with a trail."""

from __future__ import annotations

from collections.abc import Sequence
from pathlib import Path
from typing import NamedTuple

from zkp_nb.circuits.naming import fence
from zkp_nb.circuits.wording import first_few, listed
from zkp_nb.errors import ReceiptError, ZkpError
from zkp_nb.formats.embedded import embedded_stretches, is_html
from zkp_nb.formats.file_names import normal_name
from zkp_nb.formats.receipt import SUFFIX as RECEIPT_SUFFIX
from zkp_nb.formats.trails import SETUP_FILE, TRAIL_FILE
from zkp_nb.verification.openings import SUFFIX as OPENING_SUFFIX
from zkp_nb.verification.trails.archives import is_zipped_delivery
from zkp_nb.verification.trails.chain import read_chain
from zkp_nb.verification.trails.folders import files_of


class TrailFiles(NamedTuple):
    """The arguments of the check.

    Attributes:
        path: a trail, or the folder or ZIP file of a delivery.
    """

    path: Path
    table: Path | None = None
    opening: Path | None = None


def trail_files(received: Sequence[Path], root: Path) -> TrailFiles | None:
    """Returns the arguments; None unless there is exactly one trail, and no loose receipt.

    Args:
        root: the folder that holds what was added, so that loose files lie directly in it.

    Raises:
        ZkpError: files are missing, or do not belong together. A verdict on some would seem to cover all.
    """
    if len(received) == 1 and is_zipped_delivery(received[0]):
        return TrailFiles(received[0])
    trails = [file for file in received if is_html(file) and embedded_stretches(file, 1)]
    if len(trails) != 1 or any(file.suffix == RECEIPT_SUFFIX for file in received):
        return None
    (trail,) = trails
    others = [file for file in received if file != trail and not file.name.startswith(".")]
    delivered = _delivered_names(trail)
    if delivered and trail.parent != root and trail.name == TRAIL_FILE:
        if outside := [file for file in others if trail.parent not in file.parents]:
            raise ZkpError(f"{fence(outside[0].name)} is not in the delivery's folder.", todo="Remove it.")
        return TrailFiles(trail.parent)
    if not others:
        return TrailFiles(trail)
    present = {normal_name(path.name) for path in trail.parent.iterdir()}
    missing = [name for name in delivered if name not in present]
    usual_place = trail.with_name(TRAIL_FILE)  # A browser numbers the name of a second download.
    are_together = usual_place not in others and all(trail.parent in file.parents for file in others)
    if delivered and not missing and are_together:
        return TrailFiles(trail.rename(usual_place).parent)
    openings = [file for file in others if file.suffix == OPENING_SUFFIX]
    tables = [file for file in others if file not in openings]
    if len(openings) == len(tables) == 1:
        return TrailFiles(trail, tables[0], openings[0])
    if missing:
        names = listed(first_few([*map(fence, missing)], 8))
        raise ZkpError(f"The delivery also has {names}.", todo="Add them too, or choose the whole folder.")
    raise ZkpError(
        "A trail is checked alone, or with one data file and its opening.",
        todo=f"Add the data and the file that ends with {OPENING_SUFFIX}, or remove all but {fence(trail.name)}.",
    )


def _delivered_names(trail: Path) -> list[str]:
    """Returns the names of the data files, openings and attachments that a trail lists."""
    try:
        chain = read_chain(trail)
    except ReceiptError:  # The check reports it.
        return []
    if chain is None:
        return []
    names = [*files_of(chain.last), *(normal_name(attachment.name) for attachment in chain.last.attachments)]
    return [name for name in names if name not in (TRAIL_FILE, SETUP_FILE)]
