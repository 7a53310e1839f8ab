"""The flags of the options of `DataFile`. They are here because `zkp verify` has them without importing `table`."""

from __future__ import annotations

from typing import Final

_IRREGULAR: Final = {
    "types": "--type",
    "null_values": "--null-value",
    "version": "--table-version",
    "storage_options": "--storage-option",
}


def flag_of(option: str) -> str:
    """The command-line flag that sets an option."""
    return _IRREGULAR.get(option, f"--{option.replace('_', '-')}")
