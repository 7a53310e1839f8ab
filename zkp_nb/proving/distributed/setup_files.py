"""Gives workers the public points of a trusted setup. The trapdoor of a development setup is never sent."""

from __future__ import annotations

import secrets
from collections.abc import Callable, Mapping, Sequence
from contextlib import suppress
from pathlib import Path
from typing import Final

from zkp_nb import _core
from zkp_nb.proving.distributed.cluster import Cluster
from zkp_nb.proving.distributed.placement import Lanes
from zkp_nb.srs import cache_folder, setups_folder, srs_id_of

_CHUNK: Final = 32 * 1024**2
"""Bytes per task."""


def provide_setup(
    cluster: Cluster,
    srs: _core.Srs,
    depth: int,
    placement: Mapping[str, Lanes],
    progress: Callable[[int, int], None] | None,
) -> dict[str, str]:
    """Sends each worker the files for its lanes, unless it has them. Returns their folder on each worker."""
    files = srs.grid_files(depth, max(lanes[-1] for lanes in placement.values()) + 1, progress)
    paths = {path.name: path for path, _, _ in files}

    def names(lanes: Lanes) -> list[str]:
        return [path.name for path, start, stop in files if any(start <= lane < stop for lane in lanes)]

    key = srs.verification_key
    asked = {worker: cluster.on(worker, _find, key, names(lanes)) for worker, lanes in placement.items()}
    found = dict(zip(placement, cluster.results(asked), strict=True))
    missing = [(worker, folder, paths[name]) for worker, (folder, names) in found.items() for name in names]
    done, total = 0, sum(path.stat().st_size for _, _, path in missing)
    for worker, folder, path in missing:
        partial = f"{path.name}.{secrets.token_hex(8)}.tmp"
        with path.open("rb") as file:
            while chunk := file.read(_CHUNK):
                cluster.results(
                    {worker: cluster.on(worker, _append, folder, partial, cluster.send(worker, chunk))}
                )
                done += len(chunk)
                if progress:
                    progress(done, total)
        cluster.results({worker: cluster.on(worker, _rename, folder, partial, path.name)})
    return {worker: folder for worker, (folder, _) in found.items()}


def _find(key: bytes, names: Sequence[str]) -> tuple[str, list[str]]:
    """On a worker: the folder for these files of a setup, and those that it lacks."""
    srs_id = srs_id_of(key)
    for folder in (setups_folder() / srs_id, cache_folder() / "dev-srs"):
        with suppress(OSError):
            if (folder / "vk").read_bytes() == key and all((folder / name).exists() for name in names):
                return str(folder), []
    folder = cache_folder() / "worker-setups" / srs_id
    if not (folder / "vk").exists():
        partial = f"vk.{secrets.token_hex(8)}.tmp"
        folder.mkdir(parents=True, exist_ok=True)
        _append(str(folder), partial, key)
        _rename(str(folder), partial, "vk")
    return str(folder), [name for name in names if not (folder / name).exists()]


def _append(folder: str, name: str, chunk: bytes) -> None:
    with Path(folder, name).open("ab") as file:
        file.write(chunk)


def _rename(folder: str, partial: str, name: str) -> None:
    """Workers on one machine share the folder, and must never see part of a file."""
    Path(folder, partial).replace(Path(folder, name))
