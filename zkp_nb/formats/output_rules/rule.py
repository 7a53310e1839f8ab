"""An output rule: its settings, its text form, and its presets."""

from __future__ import annotations

import re
from collections.abc import Mapping
from dataclasses import dataclass, fields
from typing import Annotated, Final, TypeAlias

from pydantic import FailFast

from zkp_nb.errors import ZkpError

PRESETS: Final[Mapping[str, Mapping[str, int]]] = {
    "opensafely": {"threshold": 7, "base": 5},
    "acro": {"threshold": 9, "dominance": 90},
}

_SWITCHES: Final = ("drop_small", "blank")
_MAXIMA: Final = {"threshold": 10**6, "base": 10**6, "dominance": 100}


class OutputRuleError(ZkpError):
    """An output rule is invalid, or an output is not shown to meet it."""


@dataclass(frozen=True)
class OutputRule:
    """What every figure of a published table must meet.

    Attributes:
        threshold: a figure from this many source rows or fewer is suppressed.
        base: counts are rounded to a multiple of it.
        dominance: the percentage of a sum or a mean that its two largest contributions may hold.
        drop_small: a group at or below the threshold has no row, so its labels are hidden too.
        lookups: the sources whose single rows need no protection. A method or a policy declares them.
        blank: a method blanks its small cells, and further cells that would reveal them.
    """

    threshold: int
    base: int = 1
    dominance: int = 100
    drop_small: bool = False
    lookups: Annotated[tuple[str, ...], FailFast()] = ()
    blank: bool = False

    def __post_init__(self) -> None:
        for name, maximum in _MAXIMA.items():
            if type(value := getattr(self, name)) is not int or not 1 <= value <= maximum:
                raise _rule_error(f"Its {name} must be a whole number from 1 to {maximum:,}.")
        for name in _SWITCHES:
            if type(getattr(self, name)) is not bool:
                raise _rule_error(f"Its {name} must be true or false.")
        if self.blank and self.drop_small:
            raise _rule_error("With blank a small group keeps its label, which drop_small forbids.")
        if not isinstance(self.lookups, tuple | list) or not all(
            isinstance(name, str) and name and name == name.strip() and "," not in name
            for name in self.lookups
        ):
            raise _rule_error("Its lookups must be a list of table names without commas.")
        object.__setattr__(self, "lookups", tuple(sorted({*self.lookups})))

    @classmethod
    def read(cls, source: object) -> OutputRule:
        """The rule in a text such as `opensafely,dominance=90`, or in a dict with `preset` and the attributes."""
        if isinstance(source, OutputRule):
            return source
        if isinstance(source, str):
            pairs = [*map(_parse_setting, source.split(","))]
            if lookups := [value for name, value in pairs if name == "lookup"]:
                pairs = [*(pair for pair in pairs if pair[0] != "lookup"), ("lookups", lookups)]
            if len(source := dict(pairs)) < len(pairs):
                raise _rule_error("It has a setting twice.")
        if not isinstance(source, Mapping):
            raise _rule_error("It must be a string or a table of settings.")
        settings, known = {**source}, [field.name for field in fields(cls)]
        if "preset" in settings:
            if (preset := str(settings.pop("preset"))) not in PRESETS:
                raise _rule_error(f"There is no preset {preset!r}.")
            settings = {**PRESETS[preset], **settings}
        if unknown := settings.keys() - known:
            raise _rule_error(f"{min(map(repr, unknown))} is none of its settings: {', '.join(known)}.")
        if "threshold" not in settings:
            raise _rule_error("It needs a threshold.")
        return cls(**settings)

    def __str__(self) -> str:
        changed = (field.name for field in fields(self) if getattr(self, field.name) != field.default)
        settings = (f"{name}={getattr(self, name)}".lower() for name in changed if name != "lookups")
        return ",".join([*settings, *(f"lookup={name}" for name in self.lookups)])

    def implies(self, other: OutputRule) -> bool:
        """Whether it is at least as strict as the other rule, on the sources that both protect."""
        return (
            self.threshold >= other.threshold
            and self.base % other.base == 0
            and self.dominance <= other.dominance
            and self.drop_small >= other.drop_small
            and self.blank <= other.blank
        )

    @property
    def sentence(self) -> str:
        """What a proof of it shows."""
        parts = [f"every figure is suppressed or rests on more than {self.threshold:,} source rows"]
        if self.base > 1:
            parts.append(f"counts are rounded to multiples of {self.base:,}")
        if self.dominance < 100:
            parts.append(f"no two rows hold more than {self.dominance}% of a sum or a mean")
        labels = "Smaller groups have no row." if self.drop_small else "Labels may name smaller groups."
        if self.blank:
            labels += " A larger group may be blank too, so that no total reveals a small one."
        return f"The output rule is proven: {'; '.join(parts)}. {labels}"


AnyOutputRule: TypeAlias = str | Mapping[str, object] | OutputRule


def _parse_setting(text: str) -> tuple[str, object]:
    name, equals, value = map(str.strip, text.lower().partition("="))
    if name == "lookup":
        return name, text.partition("=")[2].strip()
    if not equals:
        return (name, True) if name in _SWITCHES else ("preset", name)
    if re.fullmatch("[0-9]{1,9}", value):
        return name, int(value)
    return name, {"true": True, "false": False}.get(value, value)


def _rule_error(why: str) -> OutputRuleError:
    todo = f"Use {', '.join(PRESETS)}, or settings such as threshold=7,base=5,dominance=90."
    return OutputRuleError("The output rule is invalid.", why=why, todo=todo)
