"""Whether a file is on a local disk."""

from __future__ import annotations

from pathlib import Path
from typing import Final

_LOCAL: Final = frozenset({
    "apfs", "bcachefs", "btrfs", "exfat", "ext2", "ext3", "ext4", "f2fs", "fat32", "ffs", "hfs", "jfs", "ntfs", "ntfs3",
    "overlay", "ramfs", "refs", "reiserfs", "tmpfs", "ufs", "vfat", "xfs", "zfs",
})  # fmt: skip
"""Types of file systems known to be local. Network, cluster and FUSE file systems are too many to list."""


def is_local(path: Path) -> bool:
    """Whether `path` is on a file system that is known to be local; False if in doubt."""
    try:
        import psutil
    except ImportError:  # in the browser page
        return False

    real = path.resolve()
    try:
        mounts = [each for each in psutil.disk_partitions(all=True) if real.is_relative_to(each.mountpoint)]
    except OSError, psutil.Error:
        return False
    if not mounts:  # a UNC path
        return False
    # Of two mounts at one point the later one is visible, as with NFS over autofs.
    mount = max(reversed(mounts), key=lambda each: len(each.mountpoint))
    # Windows reports a network drive as NTFS.
    return mount.fstype.lower() in _LOCAL and "remote" not in mount.opts.split(",")
