"""How much more memory this process can take. Compiled libraries abort, or are killed, when it runs out."""

from __future__ import annotations

import sys
from collections.abc import Iterator
from contextlib import suppress
from pathlib import Path
from typing import Final

CGROUP: Final = Path("/sys/fs/cgroup")
"""Where a container sees its own control group."""

_MEMBERSHIPS: Final = Path("/proc/self/cgroup")

_CGROUP_FILES: Final = (
    ("", "memory.max", "memory.current", "inactive_file"),
    ("memory", "memory.limit_in_bytes", "memory.usage_in_bytes", "total_inactive_file"),
)
"""The folder, the files of limit and usage, and the statistic of reclaimable cache, in cgroup v2 and v1."""


def available_memory() -> int:
    """Bytes left under the tightest of the machine's free memory, the resource limits and the cgroup limits."""
    import psutil

    return max(
        0, min(psutil.virtual_memory().available, *_left_by_rlimits(), *left_by_cgroups(), sys.maxsize)
    )


def container_memory(root: Path = CGROUP, group: Path = Path()) -> tuple[int, int] | None:
    """A cgroup's working set, as Kubernetes counts it, and its limit in bytes; None without a limit."""
    for controller, limit, usage, cache in _CGROUP_FILES:
        folder = root / controller / group
        with suppress(OSError, ValueError):  # the other version, or the limit is "max"
            most, used = (int((folder / name).read_text()) for name in (limit, usage))
            counted = dict(line.split() for line in (folder / "memory.stat").read_text().splitlines())
            return max(0, used - int(counted.get(cache, 0))), most
    return None


def left_by_cgroups(root: Path = CGROUP, memberships: Path = _MEMBERSHIPS) -> Iterator[int]:
    """Bytes left in the process's cgroup and in each one above it, for those with a limit."""
    return (limit - used for used, limit in cgroup_memory(root, memberships))


def cgroup_memory(root: Path, memberships: Path) -> Iterator[tuple[int, int]]:
    """The `container_memory` of the process's cgroup and of each one above it, for those with a limit."""
    groups = {Path()}
    with suppress(OSError):
        for line in memberships.read_text().splitlines():
            _, controllers, path = line.split(":", 2)
            if not controllers or "memory" in controllers.split(","):
                own = Path(path.lstrip("/"))
                groups |= {own, *own.parents}
    for group in groups:
        if (memory := container_memory(root, group)) is not None:
            yield memory


def _left_by_rlimits() -> Iterator[int]:
    if sys.platform == "linux":  # other systems do not enforce them
        import resource

        import psutil

        used = psutil.Process().memory_info()
        for kind, taken in ((resource.RLIMIT_AS, used.vms), (resource.RLIMIT_DATA, used.data)):
            if (limit := resource.getrlimit(kind)[0]) != resource.RLIM_INFINITY:
                yield limit - taken
