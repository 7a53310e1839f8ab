"""Files on disk, or at an fsspec address. fsspec is imported only for an address."""

from __future__ import annotations

import os
import re
from collections.abc import Iterator, Mapping
from contextlib import contextmanager
from functools import cached_property
from pathlib import Path
from tempfile import TemporaryDirectory
from typing import Any, Final
from urllib.parse import unquote

import pyarrow as pa

from zkp_nb.errors import TableError
from zkp_nb.util.addresses import base_name, literal_path, redacted, scheme_of
from zkp_nb.util.version import install_command

S3_SCHEMES: Final = ("s3", "s3a", "s3n")
READ_THREADS: Final = 16
"""How many footers or markers are read at once."""

# The names that deltalake, pyiceberg and boto3 give to the options of s3fs, without prefixes such as `aws_`.
_S3_OPTIONS: Final = {
    "key": ("access_key_id",),
    "secret": ("secret_access_key",),
    "token": ("session_token",),
    "endpoint_url": ("endpoint",),
    "region_name": ("region", "default_region"),
    "profile": ("profile_name",),
    "anon": ("anonymous", "skip_signature"),
}
_S3_PREFIX: Final = re.compile(r"^(aws_|s3\.|client\.)")
_BOOLEANS: Final = {"true": True, "false": False}
_DELTA_OPTIONS: Final = ("allow_http", "conditional_put")
# Object stores have no folders, so writers mark them with empty objects.
_FOLDER_MARK: Final = "_$folder$"
_CHANGE_MARKS: Final = (
    "etag",
    "lastmodified",
    "last_modified",
    "last-modified",
    "mtime",
    "updated",
    "created",
)


class Store:
    """A file or a folder, with the options that reach it. It can be pickled, and connects on first use.

    Attributes:
        location: identifies it, and holds no credentials.
    """

    def __init__(self, path: str | os.PathLike[str], options: Mapping[str, Any]) -> None:
        self.scheme, self.options = scheme_of(path), dict(options)
        self.address = address = os.fspath(path)
        if self.scheme in ("", "file"):
            self.scheme, self.address = "", os.fspath(Path(_named_path(address)).absolute())
        elif self.scheme in S3_SCHEMES and address.startswith(self.scheme):
            if login := re.match(r"\w+://([^/:@]*):([^@]*)@", address):
                self.options |= {"key": unquote(login[1]), "secret": unquote(login[2])}
            self.address = "s3://" + address[login.end() if login else len(self.scheme) + 3 :]
        self.location = redacted(self.address).rstrip("/") if self.scheme else os.path.realpath(self.address)

    def __repr__(self) -> str:
        return f"Store({self.location!r})"

    def __reduce__(self) -> tuple[type[Store], tuple[str, dict[str, Any]]]:
        return Store, (self.address, self.options)

    @cached_property
    def _connected(self) -> tuple[Any, str]:
        import fsspec

        # The command line gives strings, and "false" would count as true.
        options = {key: _BOOLEANS.get(str(value).lower(), value) for key, value in self.options.items()}
        options = _s3_options(options) if self.address.startswith("s3://") else options
        # A cached file system would keep the listings and the credentials of an earlier call.
        uncached = {"skip_instance_cache": True, "use_listings_cache": False}
        filesystem, root = fsspec.url_to_fs(self.address, **(uncached | options))
        return filesystem, root.rstrip("/")

    @property
    def filesystem(self) -> Any:
        """The fsspec file system of an address."""
        return self._connected[0]

    @property
    def root(self) -> str:
        """Its path within its file system."""
        return self._connected[1] if self.scheme else Path(self.address).as_posix()

    @cached_property
    def is_folder(self) -> bool:
        """Whether it is a folder.

        Raises:
            FileNotFoundError: there is nothing at its address.
        """
        return (
            self.filesystem.info(self.root)["type"] == "directory"
            if self.scheme
            else os.path.isdir(self.root)
        )

    def open(self, path: str) -> Any:
        """A binary file of the same file system, by its path or its address. Only what is read is fetched."""
        if not self.scheme:
            return pa.OSFile(literal_path(path), "rb")
        return self.filesystem.open(literal_path(path), "rb", cache_type="none")

    def read_bytes(self, path: str) -> bytes:
        """The content of a small file of the same file system."""
        with self.open(path) as source:
            return bytes(source.read())

    def names(self, folder: str) -> list[str]:
        """The names in a folder of the same file system; none if there is no such folder."""
        try:
            paths = self.filesystem.ls(folder, detail=False) if self.scheme else os.listdir(folder)
        except FileNotFoundError, NotADirectoryError:
            return []
        return [path.rstrip("/").rpartition("/")[2] for path in paths]

    def has_folder(self, path: str) -> bool:
        """Whether a path of the same file system is a folder."""
        return bool(self.filesystem.isdir(path)) if self.scheme else os.path.isdir(path)

    def stamps(self) -> dict[str, str]:
        """For itself, or for each path below it: a string that changes with the file; empty if the store has none.

        The paths of folders end with a slash.
        """
        if not self.scheme:
            paths = _local_paths(self.root) if self.is_folder else [self.root]
            return {path: _local_stamp(Path(path)) for path in paths}
        if not self.is_folder:
            return {self.root: _remote_stamp(self.filesystem.info(self.root))}
        found = self.filesystem.find(self.root, detail=True)
        return {path: _remote_stamp(info) for path, info in found.items() if not path.endswith(_FOLDER_MARK)}

    @contextmanager
    def on_disk(self) -> Iterator[str]:
        """The path of a file, or of a private copy that lasts for the block.

        Raises:
            TableError: the file changed during its download.
        """
        if not self.scheme:
            yield self.root
            return
        with TemporaryDirectory(prefix="zkp-") as folder:
            # An object store's client resumes a broken download, even from a new file. HTTP takes one request.
            name, before = (
                base_name(self.address),
                None if self.scheme in ("http", "https") else self.stamps(),
            )
            self.filesystem.get_file(self.root, path := os.path.join(folder, name))
            if before and before != self.stamps():
                raise TableError(
                    f"{name!r} changed while it was read.", todo="Try again when nothing writes to it."
                )
            yield path


def _named_path(address: str) -> str:
    """The path that a user means. A `file:` address has escapes if it is a URL, and none if it is Iceberg's."""
    if not address.startswith("file:/"):
        return address
    literal, decoded = literal_path(address), literal_path(unquote(address))
    if literal != decoded and os.path.exists(literal) and os.path.exists(decoded):
        raise TableError(
            f"The address of {base_name(address)!r} is ambiguous.",
            why="It names one path as it is written, and another if its escapes, such as %20, are decoded.",
            todo="Give the path without file://.",
        )
    return literal if os.path.exists(literal) else decoded


def _local_paths(folder: str) -> Iterator[str]:
    """Unlike `Path.rglob`, it fails if a folder that may hold data cannot be listed."""
    for name in os.listdir(folder):
        if os.path.islink(path := f"{folder}/{name}") or not os.path.isdir(path):
            yield path
            continue
        yield f"{path}/"
        try:
            yield from _local_paths(path)
        except PermissionError, FileNotFoundError:
            if not name.startswith((".", "_")) or "=" in name:
                raise


def _local_stamp(path: Path) -> str:
    if not path.is_file():
        return ""
    stat = path.stat()
    return str((stat.st_size, stat.st_mtime_ns, stat.st_ctime_ns))


def _remote_stamp(info: Mapping[str, Any]) -> str:
    marks = [str(value) for key, value in sorted(info.items()) if key.lower() in _CHANGE_MARKS and value]
    return str((info.get("size"), marks)) if marks else ""


def _s3_options(given: Mapping[str, Any]) -> dict[str, Any]:
    """The options of s3fs, from those in the spelling of any of the three libraries."""
    names = {alias: name for name, aliases in _S3_OPTIONS.items() for alias in (name, *aliases)}
    options = {}
    for key, value in given.items():
        bare = _S3_PREFIX.sub("", key.lower()).replace("-", "_")
        if bare in names:
            options[names[bare]] = value
        elif bare == key and key not in _DELTA_OPTIONS:
            options[key] = value
    if region := options.pop("region_name", None):
        options["client_kwargs"] = {**options.get("client_kwargs", {}), "region_name": region}
    return options | {"anon": str(options.get("anon")).lower() in ("true", "1")}


_EXTRAS: Final = {"deltalake": "delta", "pyiceberg": "iceberg"}
# The libraries raise errors of many classes, and deltalake tells them apart only by their messages.
_FAILURES: Final = (
    (
        "PermissionError|Credential|ProfileNotFound|Forbidden|Unauthorized|ACCESS_DENIED",
        "There is no permission to read {name!r}.",
        "Check the credentials in the environment, the profile or the storage options.",
    ),
    (
        "Connect(ion|or)|Timeout|SSL|error sending request|NETWORK_CONNECTION|Disconnected|ClientPayloadError"
        "|IncompleteRead|ResponseStreamingError|HTTPClientError|response body",
        "The store of {name!r} cannot be reached, or the connection to it was lost.",
        "Check the endpoint, the network, and that its certificate is trusted. Then try again: finished partitions "
        "are kept.",
    ),
    (
        "FileExpired",
        "{name!r} changed while it was read.",
        "Try again when nothing writes to it.",
    ),
    (
        "FileNotFound|NoSuch",
        "There is no file or table {name!r} at that address, or one of its files is missing.",
        "Check the address. The files of an old version may have been removed.",
    ),
    (
        "support range requests",
        "The server of {name!r} cannot send parts of a file, which reading Parquet needs.",
        "Download the file, and name the copy.",
    ),
    (
        r"__init__\(\) got an unexpected keyword",
        "A storage option for {name!r} is not known.",
        "Use those of its fsspec file system. S3 takes key, secret, token, profile, endpoint_url and region_name.",
    ),
    (
        "Protocol not known",
        "The address of {name!r} has an unknown scheme.",
        "Use one that fsspec knows, such as s3://, gs://, abfs:// or https://.",
    ),
)


def access_error(error: BaseException, path: str | os.PathLike[str]) -> TableError | None:
    """Our error for a failure to reach a file. It quotes nothing, since the libraries' messages hold addresses."""
    name = base_name(path)
    if isinstance(error, ImportError):
        extra = _EXTRAS.get((error.name or "").partition(".")[0])
        extra = extra or ("s3" if scheme_of(path) in S3_SCHEMES else None)
        return TableError(
            f"Reading {name!r} needs a package that is not installed.",
            todo=f"Run {install_command(extra)}"
            if extra
            else f"Install fsspec, and its package for {scheme_of(path)}:// addresses.",
        )
    # fsspec reports any failed HTTP request as a missing file, with the failure as the cause.
    for cause in filter(None, (error.__cause__, error)):
        text = f"{type(cause).__name__} {'' if isinstance(cause, (FileNotFoundError, pa.ArrowInvalid)) else cause}"
        for pattern, what, todo in _FAILURES:
            if re.search(pattern, text):
                return TableError(
                    what.format(name=name), why=f"The reader reports {type(cause).__name__}.", todo=todo
                )
    return None
