"""Names of time zones that mean the same, such as `+00:00` and `UTC`, or `US/Eastern` and `America/New_York`."""

from __future__ import annotations

import zoneinfo
from contextlib import suppress
from datetime import timedelta
from functools import lru_cache
from importlib import resources
from pathlib import Path
from typing import Final

from zkp_nb.errors import ZkpError
from zkp_nb.formats.cells.scalars import zone_info

UTC_NAMES: Final = {
    *("utc", "etc/utc", "uct", "etc/uct", "zulu", "etc/zulu", "universal", "etc/universal"),
    *("z", "+00:00", "-00:00", "+0000"),
}
"""These are committed as `UTC`. Digests depend on the set, so it is fixed."""


@lru_cache
def zone_rules(zone: str | None) -> timedelta | bytes | str | None:
    """Equal for all names of a zone: its fixed offset, its entry in the tz database, or else the name."""
    if zone is None:
        return None
    if zone.lower() in UTC_NAMES:
        return timedelta(0)
    with suppress(ZkpError, OSError, ImportError):
        # This also refuses a name that leads out of the database.
        if (offset := zone_info(zone).utcoffset(None)) is not None:
            return offset
        for folder in zoneinfo.TZPATH:
            if Path(folder, zone).is_file():
                return Path(folder, zone).read_bytes()
        return resources.files("tzdata").joinpath(f"zoneinfo/{zone}").read_bytes()
    return zone
