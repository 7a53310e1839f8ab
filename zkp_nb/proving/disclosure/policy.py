"""The user's settings for what may become public."""

from __future__ import annotations

import os
from collections.abc import Collection
from dataclasses import dataclass
from typing import Final

from zkp_nb.errors import ZkpError

_CHOICES: Final = ("code", "values")


@dataclass(frozen=True)
class Policy:
    """What a project may publish beyond the user's own literals and claims.

    Attributes:
        label_rows: a value that at least this many rows share is a label, and may be shown.
        publish: "code" logs the full source of asserted steps. "values" lets private cell values appear in
            statements and names.

    Raises:
        ZkpError: a setting is not valid.
    """

    label_rows: int = 10
    publish: Collection[str] = ()

    def __post_init__(self) -> None:
        if type(self.label_rows) is not int or self.label_rows < 1:
            raise ZkpError(
                f"The number of rows that make a label cannot be {self.label_rows!r}.",
                todo="Set label_rows, or ZKP_NB_LABEL_ROWS, to a whole number of at least 1.",
            )
        named = (self.publish,) if isinstance(self.publish, str) else tuple(self.publish)
        for each in named:
            if each not in _CHOICES:
                raise ZkpError(
                    f"{each!r} is not something that can be published.",
                    todo='Set publish, or ZKP_NB_PUBLISH, to "code", "values" or both.',
                )
        object.__setattr__(self, "publish", tuple(each for each in _CHOICES if each in named))

    @classmethod
    def from_environment(cls) -> Policy:
        """The settings in `$ZKP_NB_LABEL_ROWS` and `$ZKP_NB_PUBLISH` (separated by commas)."""
        rows = os.environ.get("ZKP_NB_LABEL_ROWS", "").strip() or str(cls.label_rows)
        publish = os.environ.get("ZKP_NB_PUBLISH", "").replace(",", " ").split()
        return cls(int(rows) if rows.isdecimal() else rows, publish)  # type: ignore[arg-type]
