"""The user's settings for what may become public."""

from __future__ import annotations

import os
from collections.abc import Collection
from dataclasses import dataclass
from typing import Final

from zkp_nb.circuits.naming import fence
from zkp_nb.errors import TableError, ZkpError

_CHOICES: Final = ("code", "values", "people", "rows", "properties", "class-sizes", "labels")
_SWITCH: Final = {"": False, "0": False, "false": False, "off": False, "1": True, "true": True, "on": True}

STEPS_DISCLOSE: Final = (
    "Proving step by step would disclose the exact row count, the columns and the magnitudes of every table on the "
    "way, which can reveal a suppressed count."
)
ACCEPT_STEPS: Final = (
    "To accept that, run without --outputs-only and ZKP_NB_OUTPUTS_ONLY, or call "
    "zkp.set_disclosure(outputs_only=False)."
)


@dataclass(frozen=True)
class Policy:
    """What a project may publish beyond the user's own literals and claims.

    Attributes:
        label_rows: a value that at least this many people share is a label, and may be shown.
        publish: "code" logs the full source of asserted steps. "values" lets private cell values appear in
            statements and names. "rows" leaves sources unpadded under `outputs_only`, and "properties" accepts
            the properties of the data that a proof cannot withhold there. "class-sizes" makes stratified splits exact.
            "people" lets a step that you ask for name a few people, or correct their cells; "values" includes it.
            "labels" lets a delivery's trail give away the labels of a stratified split that its files withhold.
        outputs_only: only sources and outputs are logged; see docs/disclosure.md#safe-outputs.

    Raises:
        ZkpError: a setting is not valid.
    """

    label_rows: int = 10
    publish: Collection[str] = ()
    outputs_only: bool = False

    def __post_init__(self) -> None:
        if type(self.label_rows) is not int or self.label_rows < 1:
            raise ZkpError(
                f"The number of rows that make a label cannot be {self.label_rows!r}.",
                todo="Set label_rows, or ZKP_NB_LABEL_ROWS, to a whole number of at least 1.",
            )
        if type(self.outputs_only) is not bool:
            raise ZkpError(
                f"The setting outputs_only cannot be {self.outputs_only!r}.",
                todo="Set it to True or False, or ZKP_NB_OUTPUTS_ONLY to 1 or 0.",
            )
        named = (self.publish,) if isinstance(self.publish, str) else tuple(self.publish)
        for each in named:
            if each not in _CHOICES:
                raise ZkpError(
                    f"{each!r} is not something that can be published.",
                    todo='Set publish, or ZKP_NB_PUBLISH, to any of "code", "values", "people", "rows", "properties", '
                    '"class-sizes" and "labels".',
                )
        object.__setattr__(self, "publish", tuple(each for each in _CHOICES if each in named))

    @property
    def names_people(self) -> bool:
        """Whether the user has consented to steps that name a few people."""
        return "people" in self.publish or "values" in self.publish

    @property
    def pads_sources(self) -> bool:
        """Whether the row counts of sources are private."""
        return self.outputs_only and "rows" not in self.publish

    @classmethod
    def from_environment(cls) -> Policy:
        """The settings in `$ZKP_NB_LABEL_ROWS`, `$ZKP_NB_OUTPUTS_ONLY` and `$ZKP_NB_PUBLISH` (separated by commas)."""
        rows = os.environ.get("ZKP_NB_LABEL_ROWS", "").strip() or str(cls.label_rows)
        publish = os.environ.get("ZKP_NB_PUBLISH", "").replace(",", " ").split()
        switch = os.environ.get("ZKP_NB_OUTPUTS_ONLY", "").strip().lower()
        return cls(int(rows) if rows.isdecimal() else rows, publish, _SWITCH.get(switch, switch))  # type: ignore[arg-type]


def unpadded_error(name: str) -> TableError:
    """For an adopted table whose record has its exact row count."""
    return TableError(
        f"{fence(name)} was signed with its exact row count, which every receipt would disclose.",
        todo="Ask the custodian to run `zkp handover --outputs-only FILE`, and adopt that. "
        'Or accept the count with ZKP_NB_PUBLISH=rows, or publish=["rows"].',
    )
