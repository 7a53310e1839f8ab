"""A multi-party trusted setup: one file that is passed between contributors (specification: ceremonies).

    begin("loans.powers", "Ada, Lender Ltd")     # Ada sends the file to Bo
    contribute("loans.powers", "Bo, Auditors")   # Bo sends it back, or on to others
    use("loans.powers")                          # whoever commits and proves does this once

Proofs under this setup convince every contributor, because forging needs the secrets of all of them.
"""

from __future__ import annotations

from collections.abc import Callable, Iterator
from contextlib import contextmanager
from os import PathLike, fspath
from pathlib import Path
from tempfile import TemporaryDirectory
from typing import TYPE_CHECKING, Final, TypeAlias

from zkp_nb.errors import ProvingInterrupted, SetupError
from zkp_nb.formats.bundles import SETUP, bundle_kind, open_bundle
from zkp_nb.proving.checked_setups import file_digest, installed_from, remember_installed
from zkp_nb.proving.setup_headers import held_lanes, holds_bases, key_of_bases
from zkp_nb.srs import (
    choose,
    grids_for,
    lanes_to_send,
    most_rows,
    setups_folder,
)
from zkp_nb.verification.public_ceremonies import ceremony_of_file, ceremony_of_key
from zkp_nb.verification.trust import YOU, Contribution, setup_trust, trust_contribution

if TYPE_CHECKING:
    from zkp_nb._core import Ceremony

    Progress = Callable[[int, int], None]

ROWS: Final = 1_000_000
"""The default maximum row count of a trusted setup."""

_State: TypeAlias = tuple[int, int, int] | None
"""A fingerprint that detects changes to a file; None if the file does not exist."""


def begin(
    path: str | PathLike[str],
    name: str,
    rows: int = ROWS,
    ptau: str | PathLike[str] | None = None,
    progress: Progress | None = None,
) -> Contribution:
    """Begins a ceremony in a new file, with a first contribution.

    Args:
        name: the name of the contribution; everybody who sees a receipt can read it.
        rows: the row count of the largest table. A setup for a million rows takes 100 MB; time is proportional.
        ptau: powers of tau from another ceremony, in the snarkjs format, to continue from.

    Raises:
        SetupError: the file exists or cannot be written, the name is invalid, or `ptau` cannot be used.
        ProvingInterrupted: it was stopped; the file was written either completely or not at all.
    """
    from zkp_nb import _core

    target, (lanes, depths) = Path(path), grids_for(rows)
    if (before := _state(target)) is not None:
        raise SetupError(f"{target} is there already.", todo="To add to it, run `zkp ceremony contribute`.")
    with _translated():
        powers = (
            _core.Ceremony.begin(lanes, depths)
            if ptau is None
            else _core.Ceremony.read_ptau(ptau, lanes, depths)
        )
        if ptau is not None:
            powers.check()
    return _contribute(powers, target, before, name, progress)


def contribute(path: str | PathLike[str], name: str, progress: Progress | None = None) -> Contribution:
    """Contributes to the ceremony in a file: multiplies its secret by a random number, which is then discarded.

    Raises:
        SetupError: the file is damaged or cannot be written, it changed meanwhile, or the name is invalid.
        ProvingInterrupted: it was stopped; the file is unchanged, unless it was just being written.
    """
    from zkp_nb import _core

    if bundle_kind(path):
        raise SetupError(
            "A contribution changes the whole agreement.",
            todo="Run `zkp agree FILE --by NAME --custodian KEY`.",
        )
    before = _state(Path(path))
    with powers_file(path) as file, _translated():
        powers = _core.Ceremony.read(file)
        powers.check()
    return _contribute(powers, Path(path), before, name, progress)


def contributions(path: str | PathLike[str]) -> tuple[int, tuple[Contribution, ...]]:
    """The maximum row count of the trusted setup in a file, and its contributors.

    Raises:
        SetupError: the file is damaged, or its contributions do not verify.
    """
    from zkp_nb import _core

    with powers_file(path) as file, _translated():
        if holds_bases(file):
            bases = _core.Bases.read(file)
            bases.check()
            return most_rows(*bases.grids), setup_trust(bases.verification_key).contributions
        powers = _core.Ceremony.read(file)
        powers.check()
    found = (Contribution(name, id.hex()) for name, id in powers.contributions)
    return most_rows(*powers.grids), tuple(found)


def public_start(path: str | PathLike[str]) -> str:
    """The public ceremony that the one in a file continues from; "" if none. Check the file with `contributions`."""
    with powers_file(path) as powers, powers.open("rb") as file:
        if holds_bases(powers):
            return ceremony_of_key(key_of_bases(powers))
        return ceremony_of_file(file.read(128))


def use(path: str | PathLike[str], progress: Progress | None = None) -> str:
    """Checks the trusted setup in a file, and uses it for everything that this user commits from now on.

    The points for large tables are computed from a copy of its powers of tau, or are unpacked and checked, when they
    are first needed.

    Returns:
        Its `srs_id`.

    Raises:
        SetupError: the file is damaged, nobody has contributed, or there is no room.
        ProvingInterrupted: it was stopped; the previous setup stays in use.
    """
    srs_id = install(path, progress)
    choose(srs_id)
    return srs_id


def install(path: str | PathLike[str], progress: Progress | None = None) -> str:
    """Does what `use` does, but leaves the choice of the setup in use as it is."""
    from zkp_nb import _core

    with powers_file(path) as file, _translated():
        digest = file_digest(file)
        if srs_id := installed_from(digest, held_lanes(file)):
            return srs_id
        if holds_bases(file):
            setup = _core.Bases.install_file(file, setups_folder(), progress)
        else:
            setup = _core.Ceremony.read(file).install(setups_folder(), progress)
        srs_id = setup.srs_id.hex()
        if file_digest(file) == digest:  # Somebody may have contributed to the file meanwhile.
            remember_installed(digest, srs_id)
    return srs_id


def write_new_bases(
    target: Path,
    name: str,
    rows: int,
    progress: Progress | None = None,
    *,
    is_narrow: bool = False,
    _installs: bool = False,
) -> None:
    """Writes the bases of a new setup, whose only contribution is this user's."""
    from zkp_nb import _core

    lanes, depths = grids_for(rows)
    with _translated():
        bases = _core.Bases.generate(
            lanes, depths, lanes_to_send(rows, lanes, depths, is_narrow=is_narrow), name, progress
        )
        (contribution,) = setup_trust(bases.verification_key).contributions
        trust_contribution(contribution.id, YOU)
        bases.write(target)
        if _installs:  # `install` would have to decompress the points of the file.
            srs_id = bases.install(setups_folder(), progress).srs_id.hex()
            remember_installed(file_digest(target), srs_id)


def write_installed_bases(
    target: Path, srs_id: str, rows: int, progress: Progress | None = None, *, is_narrow: bool = False
) -> None:
    """Writes those bases of an installed setup that tables of that many rows need."""
    from zkp_nb import _core

    with _translated():
        setup = _core.Srs.installed(setups_folder() / srs_id)
        _core.Bases.of(setup, lanes_to_send(rows, *setup.grids, is_narrow=is_narrow), progress).write(target)


@contextmanager
def powers_file(path: str | PathLike[str]) -> Iterator[Path]:
    """A file of powers or bases itself, or a temporary copy of the one in an agreement or a handover."""
    if not Path(path).exists():
        raise SetupError(
            f"There is no file {fspath(path)}.", todo="Begin a ceremony with `zkp ceremony begin`."
        )
    if bundle_kind(path):
        with open_bundle(path, "agreement", "handover") as bundle, TemporaryDirectory() as scratch:
            yield bundle.extract(SETUP, Path(scratch))
    elif Path(path).is_file():
        yield Path(path)
    else:  # A pipe can be read only once.
        with TemporaryDirectory() as scratch:
            copy = Path(scratch, "setup")
            with _translated():
                copy.write_bytes(Path(path).read_bytes())
            yield copy


def _contribute(
    powers: Ceremony, target: Path, before: _State, name: str, progress: Progress | None
) -> Contribution:
    """Contributes and writes the file, unless it has changed meanwhile: it may then hold somebody else's
    contribution.
    """
    with _translated():
        made = Contribution(name, powers.contribute(name, progress).hex())
    if _state(target) != before:
        raise SetupError(
            f"Somebody else wrote to {target} meanwhile.", todo="Run `zkp ceremony contribute` to add to it."
        )
    # Record the id first, so that an interruption can leave an unused id, but never an unrecorded contribution.
    trust_contribution(made.id, YOU)
    with _translated():
        powers.write(target)
    return made


def _state(path: Path) -> _State:
    try:
        found = path.stat()
    except OSError:
        return None
    return found.st_ino, found.st_size, found.st_mtime_ns


@contextmanager
def _translated() -> Iterator[None]:
    from zkp_nb import _core

    try:
        yield
    except (_core.Interrupted, KeyboardInterrupt) as error:
        raise ProvingInterrupted(
            "Work on the trusted setup was stopped.", why="No file is left half written.", todo="Try again."
        ) from error
    except _core.Rejected as error:
        raise SetupError(
            "The ceremony does not hold.", why=str(error), todo="Ask for the file again."
        ) from None
    except _core.CoreError as error:
        raise SetupError("This ceremony does not allow the operation.", why=str(error)) from None
    except OSError as error:
        raise SetupError(
            f"The setup file {error.filename} cannot be used.", why=f"{error.strerror}."
        ) from None
