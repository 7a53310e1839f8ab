"""The public setup: the Perpetual Powers of Tau without a contribution of ours, so that everybody gets the same id."""

from __future__ import annotations

import hashlib
import os
from collections.abc import Sequence
from contextlib import closing, suppress
from dataclasses import dataclass
from os import PathLike
from pathlib import Path
from typing import TYPE_CHECKING, Final
from urllib.parse import urlsplit, urlunsplit

from zkp_nb.errors import ProvingInterrupted, SetupError
from zkp_nb.progress import Progress, stage
from zkp_nb.proving.ceremony import ROWS, install
from zkp_nb.proving.ptau import Ptau, is_url, open_source
from zkp_nb.proving.setup_headers import key_of_bases
from zkp_nb.proving.setup_size import capacity_of, installed_has_room, key_grids
from zkp_nb.srs import MAX_SMALL_ROWS, cache_folder, choose, grids_for, known_key, most_rows, setups_folder
from zkp_nb.util.locks import file_lock
from zkp_nb.verification.public_ceremonies import PSE, ceremony_of_key

if TYPE_CHECKING:
    from zkp_nb._core import Ceremony

MIRROR: Final = "https://pse-trusted-setup-ppot.s3.eu-central-1.amazonaws.com/pot28_0080"
"""Where the ceremony's organisers publish the files `ppot_0080_NN.ptau`."""

_SECOND_HOSTS: Final = {MIRROR: "https://circom.info/powersOfTau28_hez_final_{power:02}.ptau"}
"""What is tried if that mirror fails: the files that snarkjs names. A mirror that replaces it has no second host."""

BUNDLED_BASES: Final = Path(__file__).with_name("public.bases")
"""The setup for `MAX_SMALL_ROWS`, which `scripts/public_bases.py` adds to the wheels of a release."""

_BYTES_PER_POWER: Final = 64 + 128
"""A point in each of the two groups."""


class _NotStored(SetupError):
    """The fault is on this machine, so another host would not help."""


@dataclass(frozen=True)
class PublicSetup:
    """An installed public setup.

    Attributes:
        srs_id: the same for everybody who chose this ceremony and size.
        ceremony: the result that was recognised.
        rows: of the largest table that it holds.
    """

    srs_id: str
    ceremony: str
    rows: int


def use_public(
    rows: int = ROWS,
    source: str | PathLike[str] | None = None,
    *,
    save: str | PathLike[str] | None = None,
    progress: Progress | None = None,
) -> PublicSetup:
    """Installs the public setup, and uses it for everything that this user commits from now on.

    Args:
        rows: of the largest table.
        source: the URL or path of a `.ptau` file, or of a folder of `ppot_0080` files. By default
            `$ZKP_NB_PTAU_MIRROR`. Without either, a setup that is installed or comes with the package is taken if it
            is large enough, and otherwise it is downloaded from `MIRROR` or a second host.
        save: also write it as a ceremony file, which other machines can use or contribute to.

    Raises:
        SetupError: the file is unavailable, too small, damaged, or of no known ceremony. The setup in use stays.
        ProvingInterrupted: it was stopped; what was downloaded is kept.
    """
    installed = install_public(rows, source, save, progress)
    choose(installed.srs_id)
    return installed


def install_public(
    rows: int, source: str | PathLike[str] | None, save: str | PathLike[str] | None, progress: Progress | None
) -> PublicSetup:
    """Does what `use_public` does, but leaves the choice of the setup in use as it is."""
    if save is not None and os.path.lexists(save):
        raise SetupError(f"{save} is there already.", todo="Choose another name.")
    if named := os.fspath(source or "") or os.environ.get("ZKP_NB_PTAU_MIRROR"):
        return _install_from(named, rows, save, progress)
    srs_id = None if save else _without_download(rows, progress)
    return _describe(srs_id) if srs_id else _download(rows, save, progress)


def usable_public(rows: int, progress: Progress | None) -> str:
    """The id of a public setup for that many rows. It is downloaded only if this machine has none that is so large."""
    return _without_download(rows, progress) or install_public(rows, None, None, progress).srs_id


def bytes_to_download(rows: int) -> int:
    """The size of the powers that `usable_public` would read; 0 if it needs none."""
    lanes, depths = grids_for(rows)
    return 0 if _is_bundled(rows) or installed_public(rows) else lanes * max(depths) * _BYTES_PER_POWER


def offline_advice(rows: int) -> str:
    """How a machine without internet gets the public setup."""
    return (
        f"On a machine without internet, fetch {_file_in(MIRROR, _power(rows))} elsewhere, "
        f"and run `zkp setup public --rows {rows} --from FILE`."
    )


def installed_public(rows: int) -> list[str]:
    """The ids of the installed public setups that hold tables of that many rows, the smallest first."""
    from zkp_nb import _core

    found = []
    for path in setups_folder().glob("*/vk"):
        with suppress(OSError, _core.CoreError, _core.Rejected):
            key = path.read_bytes()
            if _is_public(key) and installed_has_room(path.parent.name, rows):
                found.append((most_rows(*key_grids(key)), path.parent.name))
    return [srs_id for _, srs_id in sorted(found)]


def _without_download(rows: int, progress: Progress | None) -> str | None:
    """The id of a large enough public setup that is installed, or that the package holds."""
    # The setup of exactly this size has the same id on every machine.
    if exact := _installed(PSE, *grids_for(rows)):
        return exact
    if installed := installed_public(rows):
        return installed[0]
    return _install_bundled(progress) if _is_bundled(rows) else None


def _is_bundled(rows: int) -> bool:
    return rows <= MAX_SMALL_ROWS and BUNDLED_BASES.is_file()


def _install_bundled(progress: Progress | None) -> str:
    """The key must have a built-in point, and installing checks every base against that key."""
    from zkp_nb import _core

    with suppress(OSError, _core.CoreError, _core.Rejected):
        if _is_public(key_of_bases(BUNDLED_BASES)):
            _core.Bases.read(BUNDLED_BASES).check()  # This tells wrong points from a full disk.
            return install(BUNDLED_BASES, stage(progress, "set-up"))
    raise SetupError(
        "The public setup in this installation of zkp-nb is damaged or forged, and was not used.",
        why=f"{BUNDLED_BASES} does not hold the points of the public ceremony.",
        todo="Install this package again, from a source that you trust.",
    )


def _is_public(key: bytes) -> bool:
    """Whether a key is that of a public ceremony, without a further contribution. Its record is verified."""
    from zkp_nb import _core

    members = _core.ceremony_members(key) if ceremony_of_key(key) else None
    return members is not None and not members[1]


def _describe(srs_id: str) -> PublicSetup:
    key = known_key(srs_id)
    assert key
    return PublicSetup(srs_id, ceremony_of_key(key), capacity_of(key))


def _download(rows: int, save: str | PathLike[str] | None, progress: Progress | None) -> PublicSetup:
    """Tries each host in turn."""
    failures = []
    for location in filter(None, (MIRROR, _SECOND_HOSTS.get(MIRROR, "").format(power=_power(rows)))):
        try:
            return _install_from(location, rows, save, progress)
        except _NotStored:
            raise
        except SetupError as error:
            failures.append(f"{error.what} {error.why}".strip())
    raise SetupError(
        "The public setup cannot be downloaded.",
        why=" ".join(failures),
        todo=f"Run the command again to resume. {offline_advice(rows)}",
    )


def _install_from(
    location: str, rows: int, save: str | PathLike[str] | None, progress: Progress | None
) -> PublicSetup:
    lanes, depths = grids_for(rows)
    with closing(open_source(_file_in(location, _power(rows)))) as opened:
        file = Ptau(opened)
        if not (ceremony := file.ceremony):
            raise SetupError(
                f"{opened} is not from a public ceremony that verifiers recognise.",
                why="Whoever made it could forge proofs.",
                todo="Use a file named ppot_0080_NN.ptau or powersOfTau28_hez_final_NN.ptau.",
            )
        srs_id = None if save else _installed(ceremony, lanes, depths)
        srs_id = srs_id or _install(file, ceremony, lanes, depths, save, progress)
    return PublicSetup(srs_id, ceremony, most_rows(lanes, depths))


def _power(rows: int) -> int:
    """The number in the name of the smallest file that has enough points."""
    lanes, depths = grids_for(rows)
    return (lanes * max(depths)).bit_length() - 1


def _file_in(location: str, power: int) -> str:
    name = f"ppot_0080_{power:02}.ptau"
    if not is_url(location):
        return str(Path(location, name)) if Path(location).is_dir() else location
    try:
        url = urlsplit(location)
    except ValueError:
        raise SetupError("The mirror's address is not a valid URL.") from None
    return (
        location
        if url.path.endswith(".ptau")
        else urlunsplit(url._replace(path=f"{url.path.rstrip('/')}/{name}"))
    )


def _installed(ceremony: str, lanes: int, depths: Sequence[int]) -> str | None:
    """The id of this setup, if it is installed and intact."""
    from zkp_nb import _core

    for key in setups_folder().glob("*/vk"):
        with suppress(_core.CoreError, _core.Rejected):
            found = _core.Srs.installed(key.parent)
            members = (
                _core.ceremony_members(found.verification_key) if found.grids == (lanes, depths) else None
            )
            if members and not members[1] and ceremony_of_key(found.verification_key) == ceremony:
                return found.srs_id.hex() if found.is_intact() else None
    return None


def _install(
    file: Ptau,
    ceremony: str,
    lanes: int,
    depths: Sequence[int],
    save: str | PathLike[str] | None,
    progress: Progress | None,
) -> str:
    from zkp_nb import _core

    # All files of one ceremony begin with the same powers, so a download can be resumed from another mirror.
    count, tag = lanes * max(depths), hashlib.sha256(ceremony.encode()).hexdigest()[:8]
    part = cache_folder() / f"download-{tag}-{count}.ptau"
    try:
        with file_lock(part):  # two downloads would append to one file
            file.extract(count, part, stage(progress, "download"))
            if progress:
                progress("check", 0, 0)
            powers = _checked(part, lanes, depths)
            installed = powers.install(setups_folder(), stage(progress, "set-up"))
            if save is not None:
                powers.write(save)
            part.unlink(missing_ok=True)
    except (_core.Interrupted, KeyboardInterrupt) as error:
        raise ProvingInterrupted("Making the setup was stopped.", todo="Run it again to go on.") from error
    except (_core.CoreError, OSError) as error:
        raise _NotStored(
            "The setup cannot be stored.",
            why=str(error),
            todo="Free some disk space, or name another folder in ZKP_NB_CACHE.",
        ) from None
    # The server could have answered the request for `Ptau.ceremony` from one file, and the others from another.
    if ceremony_of_key(installed.verification_key) != ceremony:
        raise SetupError("The file changed while it was read.", todo="Name another mirror with --from.")
    return installed.srs_id.hex()


def _checked(part: Path, lanes: int, depths: Sequence[int]) -> Ceremony:
    """The powers, after pairings have shown that they are consecutive powers of the secret of their `[tau]1`."""
    from zkp_nb import _core

    try:
        powers = _core.Ceremony.read_ptau(part, lanes, depths)
        powers.check()
    except _core.CoreError, _core.Rejected:
        part.unlink(missing_ok=True)
        raise SetupError(
            "The powers of tau are damaged or forged.",
            why="They are not the powers of the public ceremony's secret, and were discarded.",
            todo="Try again, or name another mirror or file with --from.",
        ) from None
    return powers
