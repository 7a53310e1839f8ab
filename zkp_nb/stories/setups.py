"""The trusted setup of an agreement. The user's own choice of a setup is never changed."""

from __future__ import annotations

import shutil
from collections.abc import Iterator, Sequence
from contextlib import contextmanager
from dataclasses import dataclass, replace
from os import PathLike, fspath
from pathlib import Path

from zkp_nb import srs
from zkp_nb.circuits.wording import listed
from zkp_nb.errors import SetupError
from zkp_nb.formats.bundles import BASES, SETUP
from zkp_nb.formats.methods.document import Method
from zkp_nb.formats.methods.setup import MethodSetup
from zkp_nb.progress import Progress, stage
from zkp_nb.proving import ceremony
from zkp_nb.proving.public_setup import usable_public
from zkp_nb.proving.setup_headers import held_lanes, holds_bases, key_of_bases
from zkp_nb.proving.setup_size import key_grids
from zkp_nb.verification.agreed_setup import describe_setup, require_setup
from zkp_nb.verification.auditing.policy import PUBLIC
from zkp_nb.verification.trust import YOU, Contribution, known_contributions, setup_trust


@dataclass(frozen=True)
class WrittenSetup:
    """A setup that is ready to go into an agreement.

    Attributes:
        file: has the name of its member in the archive.
        description: how the method names it.
        rows: of the largest table that it holds.
        notes: for the user who agrees.
    """

    file: Path
    description: MethodSetup
    rows: int
    notes: tuple[str, ...] = ()


def write_setup(
    folder: Path,
    source: str | PathLike[str] | None,
    by: str,
    rows: int | None,
    progress: Progress | None,
    *,
    is_narrow: bool = False,
) -> WrittenSetup:
    """Writes a setup that is public or has this user's contribution into a folder.

    Args:
        is_narrow: a new or public setup needs no lanes for a table of medium size beside a large one.
    """
    if source is None:
        return _write_new(folder, by, rows or srs.MAX_SMALL_ROWS, progress, is_narrow)
    if source == PUBLIC:
        rows = rows or srs.MAX_SMALL_ROWS
        return _write_installed(folder, usable_public(rows, progress), rows, progress, is_narrow)

    with ceremony.powers_file(source) as original:
        file = folder / (BASES if holds_bases(original) else SETUP)
        shutil.copyfile(original, file)
    with _naming_origin(file, fspath(source)):
        capacity, contributions = ceremony.contributions(file)
    is_public = bool(ceremony.public_start(file))
    known = known_contributions()
    is_trusted = is_public or any(known.get(contribution.id) == YOU for contribution in contributions)
    if holds_bases(file) and not is_trusted:
        # Bases take no further contribution.
        own = _write_new(folder, by, rows or capacity, progress)
        return replace(own, notes=(_replacement_note(contributions),))
    if rows and rows > capacity:
        raise SetupError(
            f"The setup of {source} holds tables of {capacity:,} rows at most.",
            todo="Agree on the script again without --setup, which makes a new one.",
        )
    if not is_trusted:
        contributions += (ceremony.contribute(file, by, stage(progress, "contribute")),)
    # Without a number of rows, a ceremony stays as it is: computing all its bases could take an hour.
    if rows and not holds_bases(file):
        return _write_installed(folder, ceremony.install(file, stage(progress, "set-up")), rows, progress)
    description = describe_setup(is_public, contributions)
    assert description
    return WrittenSetup(file, description, capacity)


@contextmanager
def under_setup(source: Path, method: Method, progress: Progress | None, sent_in: str = "") -> Iterator[None]:
    """Checks and installs the setup that came with a method. Projects that are opened inside use it.

    Args:
        sent_in: the file that `source` was extracted from, for messages.
    """
    with ceremony.powers_file(source) as file, _naming_origin(file, sent_in or str(source)):
        srs_id = ceremony.install(file, stage(progress, "set-up"))
        lanes = held_lanes(file)
    require_setup(method, srs.known_key(srs_id))
    with srs.using(srs_id, lanes):
        yield


@contextmanager
def _naming_origin(copy: Path, origin: str) -> Iterator[None]:
    """An error about a temporary copy names the file that the user has."""
    try:
        yield
    except SetupError as error:
        if str(copy) not in str(error):
            raise
        raise SetupError(
            f"The trusted setup in {origin} is damaged or incomplete.",
            why=(error.why or error.what).replace(str(copy), origin),
            todo="Ask its sender for the file again.",
        ) from None


def _write_new(
    folder: Path, by: str, rows: int, progress: Progress | None, is_narrow: bool = False
) -> WrittenSetup:
    ceremony.write_new_bases(folder / BASES, by, rows, stage(progress, "contribute"), is_narrow=is_narrow)
    return _describe_bases(folder / BASES)


def _write_installed(
    folder: Path, srs_id: str, rows: int, progress: Progress | None, is_narrow: bool = False
) -> WrittenSetup:
    ceremony.write_installed_bases(
        folder / BASES, srs_id, rows, stage(progress, "set-up"), is_narrow=is_narrow
    )
    return _describe_bases(folder / BASES)


def _describe_bases(file: Path) -> WrittenSetup:
    key = key_of_bases(file)
    trust = setup_trust(key)
    description = describe_setup(trust.origin == "ptau", trust.contributions)
    assert description
    _, depths = key_grids(key)
    return WrittenSetup(file, description, srs.most_rows(held_lanes(file), depths))


def _replacement_note(contributions: Sequence[Contribution]) -> str:
    names = listed([repr(contribution.name) for contribution in contributions] or ["others"])
    return (
        f"Your own trusted setup replaces the one made by {names}, who must now trust you not to forge a result. "
        "For a setup that convinces all of you, give --setup public, or the file of a joint `zkp ceremony`."
    )
