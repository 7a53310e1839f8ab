"""Which site a notebook is published to. A project remembers that in `sites.json`."""

from __future__ import annotations

import os
import re
from collections.abc import Iterable
from pathlib import Path
from typing import Final, Literal, NamedTuple
from urllib.parse import urlsplit

from pydantic import Field, ValidationError

from zkp_nb.errors import MethodError
from zkp_nb.formats.documents import Frozen
from zkp_nb.formats.methods.ledger import ADDRESS, MAX_ADDRESS
from zkp_nb.proving.project import is_project
from zkp_nb.proving.project.renamed_notebooks import paths_of
from zkp_nb.stories.sites.log import logged_address
from zkp_nb.util.addresses import is_loopback
from zkp_nb.util.files import data_folder, path_from, write_private

_FILE: Final = "sites.json"


class SiteRequest(NamedTuple):
    """What an author has said about a site. By default, the notebook's last choice stands.

    Attributes:
        is_declined: publish without the site that the project remembers.
    """

    folder: Path | None = None
    url: str = ""
    is_declined: bool = False


class Site(NamedTuple):
    """A site's folder, its public address without a final slash, and the project that publishes to it."""

    folder: Path
    address: str
    project: Path

    @property
    def private_folders(self) -> list[Path]:
        """Where the user's own records of it are. A new project must start in an empty folder, so it gets none."""
        folders = [self.project, data_folder()] if is_project(self.project) else [data_folder()]
        return [folder / "sites" for folder in folders]

    def check_holds_none(self, private_paths: Iterable[Path]) -> None:
        """Raises `MethodError` if a host would serve one of these files or folders."""
        for path in private_paths:
            if path.resolve().is_relative_to(self.folder.resolve()):
                raise MethodError(
                    f"Everything in the site's folder {self.folder} becomes public, and it would hold {path}.",
                    todo="Give the site a folder of its own, such as docs, and keep your other files outside it.",
                )


class _Choices(Frozen):
    """The paths are relative to the project.

    Attributes:
        folders: by the address of a site.
        notebooks: the address of each notebook's site.
    """

    version: Literal[1] = 1
    folders: dict[str, str] = Field(default_factory=dict)
    notebooks: dict[str, str] = Field(default_factory=dict)


def site_request(folder: str | os.PathLike[str] | None, url: str | None, *, no_site: bool) -> SiteRequest:
    """Returns the values of --site, --url and --no-site, which are checked before any long work."""
    if no_site and (folder or url):
        raise MethodError(
            "A story cannot be both in a site and not.", todo="Leave out --no-site, or the site."
        )
    return SiteRequest(
        Path(folder).expanduser() if folder else None, parse_address(url) if url else "", no_site
    )


def parse_address(url: str) -> str:
    """Returns the address of a site as a method names it."""
    parts = re.fullmatch(r"(https?://[^/]*)(.*?)(/index\.html)?/*", url.strip(), re.DOTALL | re.IGNORECASE)
    if parts is None:
        raise MethodError(
            f"{url!r} cannot be the address of a site.",
            why="It does not begin with https://.",
            todo="Give the whole address, such as https://example.org/stories.",
        )
    address = parts[1].lower() + parts[2]
    if len(address) > MAX_ADDRESS or not re.fullmatch(ADDRESS, address) or re.search(r"/\.\.?(/|$)", address):
        raise MethodError(
            f"{url!r} cannot be the address of a site.",
            why="Its path may have only ASCII letters, digits and the signs . _ ~ -",
            todo="Give the address at which readers will find the folder, such as https://example.org/stories.",
        )
    if address.startswith("http:") and not is_loopback(urlsplit(address).hostname or ""):
        raise MethodError(
            "Readers' programs ask a site only over HTTPS.", todo="Begin its address with https://."
        )
    return address


def chosen_site(request: SiteRequest, notebook: Path, project: Path) -> Site | None:
    """Returns the site that the author names, or else the one that the project remembers for the notebook."""
    if request.is_declined:
        return None
    choices = _read_choices(project)
    names = _names_of(notebook, project)
    remembered = next((choices.notebooks[name] for name in names if name in choices.notebooks), "")
    if request.folder is None:
        address = request.url or remembered
        return site_at(address, project) if address else None
    address = request.url or logged_address(request.folder)
    if not address:
        raise MethodError(
            f"{request.folder} holds no site yet, so its address is unknown.",
            todo="Give the address at which readers will find that folder, with --url. It is permanent.",
        )
    return Site(request.folder.resolve(), address, project)


def has_site(address: str, project: Path) -> bool:
    """Whether a project has published to a site under an address."""
    return address in _read_choices(project).folders


def site_at(address: str, project: Path) -> Site:
    """Returns the site that a project has published to under an address."""
    folder = _read_choices(project).folders.get(address)
    if folder is None:
        raise MethodError(
            f"Your project does not know the folder of the site {address}.",
            todo="Name it with --site FOLDER.",
        )
    return Site((project.resolve() / folder).resolve(), address, project)


def existing_site(folder: Path, project: Path) -> Site:
    """Returns the site in a folder that the author names, as after they have moved it."""
    address = logged_address(folder)
    if not address:
        raise MethodError(f"{folder} holds no site.", todo="Name the folder that has register/log.json.")
    return Site(folder.absolute(), address, project)


def remember_site(site: Site, notebook: Path | None = None) -> None:
    """Stores the folder of a site in its project, and that a notebook is published there."""
    if not is_project(site.project):
        return
    choices = _read_choices(site.project)
    folders = choices.folders | {site.address: _relative(site.project, site.folder)}
    chosen = {_relative(site.project, notebook): site.address} if notebook else {}
    _write_choices(site.project, _Choices(folders=folders, notebooks=choices.notebooks | chosen))


def forget_site(notebook: Path, project: Path) -> None:
    """Stores that a notebook is no longer published to a site."""
    choices = _read_choices(project)
    names = _names_of(notebook, project)
    others = {other: address for other, address in choices.notebooks.items() if other not in names}
    if others != choices.notebooks:
        _write_choices(project, _Choices(folders=choices.folders, notebooks=others))


def _names_of(notebook: Path, project: Path) -> list[str]:
    return [_relative(project, path) for path in paths_of(notebook, project)]


def _relative(project: Path, path: Path) -> str:
    return Path(path_from(project.resolve(), path.resolve())).as_posix()


def _read_choices(project: Path) -> _Choices:
    if not os.path.exists(project / _FILE):  # A project that cannot be opened has its own warning.
        return _Choices()
    try:
        return _Choices.model_validate_json((project / _FILE).read_bytes())
    except OSError, ValidationError:
        raise MethodError(
            f"{project / _FILE} cannot be read, so the site of each notebook is unknown.",
            todo="Restore that file. Or delete it, and name the site again with --site FOLDER.",
        ) from None


def _write_choices(project: Path, choices: _Choices) -> None:
    write_private(project / _FILE, choices.model_dump_json(indent=2))
