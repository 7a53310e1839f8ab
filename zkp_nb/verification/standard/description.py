"""What a reader is told about a standard method: which it is, and all that its maker chose."""

from __future__ import annotations

from collections.abc import Iterator
from dataclasses import dataclass
from typing import Final

from zkp_nb.circuits.naming import fence
from zkp_nb.verification.standard.binding import bind_source
from zkp_nb.verification.standard.catalogue import Role
from zkp_nb.verification.standard.settings import FILE_OPTIONS, Settings
from zkp_nb.verification.standard.summary import summary_sentences

CUSTOM: Final = "It is a custom method, not a known standard one, so go by its steps and not by its title."
CAVEAT: Final = "Check these settings: no proof shows that they are right, or that a law is complied with."

_USUAL_LABELS: Final = {
    "men": ("m", "male", "man"),
    "women": ("f", "w", "female", "woman"),
    "selected": ("1", "true", "y", "yes", "hired"),
    "not_selected": ("0", "false", "n", "no", "rejected"),
    "hispanic": ("hispanic_or_latino",),
    "black": ("black_or_african_american",),
}


@dataclass(frozen=True)
class StandardMethod:
    """A method that was recognised as an edition of a standard one."""

    settings: Settings
    edition: int

    @property
    def headline(self) -> str:
        """Which it is."""
        title = self.settings.standard.title
        return f"It has exactly the steps of the standard method {title}, edition {self.edition}."

    def summary(self) -> Iterator[str]:
        """Yields a short description, in sentences: what is published, and how the file is read."""
        yield from summary_sentences(self.settings)
        reading = bind_source(self.settings, ()).reading
        if reading and reading.is_by_headings:
            yield " ".join(reading.heading_rules().sentences())

    def rows(self) -> Iterator[tuple[str, str, str]]:
        """Yields the name, the value and the meaning of each setting."""
        values, standard = self.settings.values, self.settings.standard
        options = [f"{name} {fence(values[name])}" for name in FILE_OPTIONS if name in values]
        if self.settings.suffix == ".xlsx" and "sheet" not in values:
            sheet = (
                "the visible sheet with these columns" if standard.reads_by_headings else "its first sheet"
            )
            options.insert(0, sheet)
        yield "file", "; ".join([fence(values["file"]), *options]), "every row is read"
        for role in standard.roles:
            if role.name in values:
                yield role.name, "; ".join(self._role_phrases(role)), role.meaning
            elif role.constant_setting in values:
                yield role.name, f"{values[role.constant_setting]} for everyone", role.meaning
            elif not role.needs:
                yield role.name, "not given", role.meaning
        for parameter in standard.parameters:
            yield parameter.name, values[parameter.name], parameter.meaning

    def _role_phrases(self, role: Role) -> Iterator[str]:
        yield f"column {fence(self.settings.values[role.name])}"
        if role.unit_setting in self.settings.values:
            yield "in days"
        for group in role.groups:
            if role.days and group not in self.settings.labels:
                continue
            labels = (
                fence(label) if label else "an empty cell" for label in self.settings.labels.get(group, ())
            )
            yield f"{group} = {', '.join(labels) or '(not used)'}"
        if role.may_be_empty:
            yield f"{role.empty_setting} = {self.settings.values[role.empty_setting]}"

    def warnings(self) -> Iterator[str]:
        """Yields a sentence for each label that looks swapped. It may be right: in Spanish, `M` is for women."""
        for role in self.settings.roles:
            usual = {
                word: group
                for group in role.groups
                for word in (group.removeprefix("bonus_"), *_USUAL_LABELS.get(group, ()))
            }
            for group in role.groups:
                for label in self.settings.labels.get(group, ()):
                    if (expected := usual.get("_".join(label.lower().split()), group)) != group:
                        yield f"The label {fence(label)} counts as {group}, but usually means {expected}."

    def lines(self) -> Iterator[str]:
        """Yields all of it as text."""
        yield self.headline
        yield from (f"- {name} ({meaning}): {value}" for name, value, meaning in self.rows())
        yield from (f"! {warning}" for warning in self.warnings())
        yield CAVEAT

    def to_json(self) -> dict[str, object]:
        """Returns it as JSON values. `settings` can be passed to `make_method`."""
        labels = {group: [*labels] for group, labels in self.settings.labels.items()}
        return {
            "name": self.settings.standard.name,
            "edition": self.edition,
            "settings": {**self.settings.values, **labels},
            "warnings": [*self.warnings()],
        }
