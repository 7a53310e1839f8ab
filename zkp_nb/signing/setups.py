"""The trusted setups that a publication can use. A dataset is bound to one, so setups are used again."""

from __future__ import annotations

from collections.abc import Iterator
from contextlib import contextmanager, suppress
from dataclasses import dataclass
from pathlib import Path
from typing import Literal, TypeAlias

from zkp_nb import srs
from zkp_nb.errors import MethodError, SetupError
from zkp_nb.formats.bundles import BASES
from zkp_nb.formats.methods.document import Method
from zkp_nb.formats.methods.setup import MethodSetup
from zkp_nb.progress import Progress, stage
from zkp_nb.proving import ceremony
from zkp_nb.proving.project.publications import draft_setups_folder
from zkp_nb.proving.project.signatures import signers_setups_folder
from zkp_nb.proving.public_setup import installed_public, offline_advice, usable_public
from zkp_nb.proving.setup_headers import key_of_bases
from zkp_nb.proving.setup_size import bases_with_room, installed_has_room, key_grids
from zkp_nb.verification.agreed_setup import describe_setup
from zkp_nb.verification.own_setups import DRAFT_CONTRIBUTOR
from zkp_nb.verification.trust import setup_origin, setup_trust

SetupChoice: TypeAlias = Literal["public", "draft"]


@dataclass(frozen=True)
class UsableSetup:
    """A trusted setup that this user has.

    Attributes:
        file: its bases, if it is a setup for drafts that may have to be installed first.
        is_signers: a signer made it.
    """

    srs_id: str
    is_development: bool = False
    file: Path | None = None
    is_signers: bool = False


def check_choice(choice: str | None) -> None:
    """Raises `MethodError` unless it is a `SetupChoice`, or None."""
    if choice not in (None, "public", "draft"):
        raise MethodError(f"There is no setup {choice!r}.", todo='Choose "public" or "draft".')


def default_setups(choice: SetupChoice, project: Path, rows: int) -> list[UsableSetup]:
    """The setups that are large enough and may take new datasets, the preferred one first."""
    if choice == "public":
        in_use = _setup_in_use()
        srs_ids = sorted(installed_public(rows), key=lambda srs_id: srs_id != in_use)
        return [UsableSetup(srs_id) for srs_id in srs_ids]
    return [UsableSetup(file.stem, file=file) for file in bases_with_room(draft_setups_folder(project), rows)]


def signers_setups(project: Path, rows: int) -> list[UsableSetup]:
    """The setups that signers made and that are large enough. A story takes one only for a signed dataset under it."""
    files = bases_with_room(signers_setups_folder(project), rows)
    return [UsableSetup(file.stem, file=file, is_signers=True) for file in files]


def own_setups(rows: int, *, is_remote: bool) -> list[UsableSetup]:
    """The private setups under which this user commits frames. A draft takes one only for the datasets under it.

    Args:
        is_remote: a server makes the proofs. It cannot be sent a development setup.
    """
    setups = []
    in_use = _setup_in_use()
    key = srs.known_key(in_use) if in_use else None
    if in_use and key and setup_origin(key) != "ptau" and installed_has_room(in_use, rows):
        setups.append(UsableSetup(in_use))
    with srs.using(srs.DEVELOPMENT):
        folder = None if is_remote else srs.own_folder()
    if folder:
        setups.append(UsableSetup(srs.srs_id_of((folder / "vk").read_bytes()), is_development=True))
    return setups


def setup_of_datasets(srs_id: str, method: Method, project: Path, rows: int) -> UsableSetup:
    """The setup of a published method, for further proofs about its datasets.

    Raises:
        SetupError: it is lost, or has no room for a table of so many rows.
    """
    usable = [
        *default_setups("draft", project, rows),
        *signers_setups(project, rows),
        *default_setups("public", project, rows),
        *own_setups(rows, is_remote=False),
    ]
    if srs.known_key(srs_id) and installed_has_room(srs_id, rows):
        usable.append(UsableSetup(srs_id))
    if setup := next((setup for setup in usable if setup.srs_id == srs_id), None):
        return setup
    advice = f"Restore the folder `{'signatures' if method._has_signatures else 'setups'}` of the project"
    if method.setup and method.setup.is_public:
        advice = "Install it with `zkp setup public --rows N`, for the size of the article's largest table"
    raise SetupError(
        f"The article's trusted setup is not installed, or has no room for the {rows:,} rows that the proof needs.",
        why="A dataset belongs to one setup.",
        todo=f"{advice}. If it is too small, decline the question.",
    )


def new_setup(choice: SetupChoice, rows: int, scratch: Path, progress: Progress | None) -> UsableSetup:
    """Installs the public setup, or makes one for drafts in the scratch folder."""
    if choice == "draft":
        file = scratch / BASES
        ceremony.write_new_bases(file, DRAFT_CONTRIBUTOR, rows, stage(progress, "contribute"), _installs=True)
        return UsableSetup(srs.srs_id_of(key_of_bases(file)), file=file)
    try:
        return UsableSetup(usable_public(rows, progress))
    except SetupError as error:
        raise SetupError(
            "The public setup cannot be installed, so nothing was published.",
            why=f"{error.what} {error.why}".strip(),
            todo=f"Try again, name another mirror in ZKP_NB_PTAU_MIRROR, or publish a draft. {offline_advice(rows)}",
        ) from None


@contextmanager
def using_setup(setup: UsableSetup, rows: int, progress: Progress | None) -> Iterator[MethodSetup]:
    """Yields how a method names the setup. Projects that are opened inside use it."""
    if setup.is_development:
        with srs.using(srs.DEVELOPMENT):
            yield MethodSetup(
                is_public=False, contributors=(), last_contribution="", development=setup.srs_id
            )
        return
    if setup.file:
        _install_bases(setup, setup.file, progress)
    key = srs.known_key(setup.srs_id)
    assert key
    trust = setup_trust(key)
    description = describe_setup(trust.origin == "ptau", trust.contributions)
    assert description
    with srs.using(setup.srs_id, srs.lanes_to_send(rows, *key_grids(key))):
        yield description


def _install_bases(setup: UsableSetup, file: Path, progress: Progress | None) -> None:
    try:
        ceremony.install(file, stage(progress, "set-up"))
    except SetupError as error:
        name = "The trusted setup for drafts"
        todo = "If the file is damaged, delete it. The datasets of your drafts then get new ids."
        if setup.is_signers:
            name = "The signer's trusted setup"
            todo = "If the file is damaged, adopt the signer's reply again."
        raise SetupError(
            f"{name}, {file}, cannot be installed.", why=error.why or error.what, todo=todo
        ) from None


def _setup_in_use() -> str | None:
    with suppress(SetupError):  # Publishing does not need that setup, so it may be missing.
        return srs.chosen()
    return None
