"""Decides whether a check with valid proofs is a success.

A *reservation* is something that a reader would have to take on trust, although every proof is valid. Each check
lists those that it finds, and succeeds only if `open_reservations` leaves none:

    found = [draft(is_own=False), ASSERTED]
    open_reservations(found, allow=["asserted"])    # leaves the draft
"""

from __future__ import annotations

from collections.abc import Collection, Iterable, Sequence
from dataclasses import dataclass
from typing import Final, Literal, TypeAlias, get_args

from zkp_nb.errors import ZkpError
from zkp_nb.util.commands import shell_word
from zkp_nb.util.text import printable

ReservationName: TypeAlias = Literal[
    "draft",
    "authors-numbers",
    "prepared-data",
    "assumed-types",
    "unchecked-files",
    "asserted",
    "chosen-rows",
    "chosen-order",
]

Allow: TypeAlias = str | Iterable[str]
"""The names of the reservations that a reader accepts. That about one column of a trail is `column=NAME`."""

COLUMN: Final = "column="

NAMES: Final[tuple[ReservationName, ...]] = get_args(ReservationName)

_OF_OWN_DRAFT: Final = ("draft", "authors-numbers", "prepared-data")
"""Nobody needs to trust themselves."""

OWN_DRAFT: Final = "Draft. The proofs are valid under your own setup, so they convince nobody else."


@dataclass(frozen=True)
class Reservation:
    """Something that is left to trust.

    Attributes:
        name: by which a reader accepts it.
        sentence: what they would have to trust.
        is_own: it is a draft under the reader's own setup.
        kind: a wider name that accepts it too, with all others of its kind.
    """

    name: str
    sentence: str
    is_own: bool = False
    kind: ReservationName | None = None

    @property
    def option(self) -> str:
        """The name to propose. It has escapes for what a sentence cannot show of a sender's column name."""
        return printable(self.name).replace("`", r"\x60")

    def is_among(self, names: Collection[str]) -> bool:
        """Whether one of these names accepts it."""
        return any(name in names for name in (self.name, self.option, self.kind))

    def __str__(self) -> str:
        return f"{self.sentence} To accept that, add {allow_options([self])}."

    def to_json(self) -> dict[str, str]:
        """Returns it as JSON values."""
        return {"name": self.name, "detail": self.sentence}


ASSUMED_TYPES: Final = Reservation(
    "assumed-types", "A receipt of format 1 assumes its column types, so its maker could have made it false."
)
ASSERTED: Final = Reservation(
    "asserted", "A step, or some of its columns, is only asserted and has no proof."
)
UNCHECKED_FILES: Final = Reservation("unchecked-files", "A table file was not checked against a proof.")
AUTHORS_NUMBERS: Final = Reservation(
    "authors-numbers", "Numbers that the author typed take the place of data, or change them."
)
PREPARED_DATA: Final = Reservation("prepared-data", "The author prepared some data in steps without a proof.")


def draft(*, is_own: bool) -> Reservation:
    """Returns the reservation about a setup that the reader does not trust; see `own_setups.is_own_setup`."""
    return Reservation("draft", "Whoever made the trusted setup could have forged the proofs.", is_own)


def allow_options(reservations: Iterable[Reservation]) -> str:
    """Returns the options of the command line that accept some reservations, for a sentence."""
    names = dict.fromkeys(reservation.option for reservation in reservations)
    return f"`{' '.join(f'--allow {shell_word(name)}' for name in names)}`"


def how_to_accept(reservations: Sequence[Reservation], advice: str) -> str:
    """Returns the closing sentences of a verdict. Its notes have already named the reservations with a `kind`."""
    sentences = [reservation.sentence for reservation in reservations if not reservation.kind]
    subject = "that" if len(sentences) == len(reservations) else "what is left to the author's word"
    return " ".join([*sentences, f"To accept {subject}, {advice}."])


def unconfirmed_line(reservation: Reservation) -> str:
    """Returns the verdict of a check that lacks only the reader's acceptance of this."""
    return f"Not confirmed. {reservation}"


def column_of(name: str) -> str:
    """Returns the column that the name of a reservation is about, or ""."""
    return name.removeprefix(COLUMN) if name.startswith(COLUMN) else ""


def read_allow(allow: Allow) -> frozenset[str]:
    """Returns the names that a reader gave. Raises `ZkpError` for an unknown one."""
    names = frozenset([allow] if isinstance(allow, str) else allow)
    if unknown := [name for name in names.difference(NAMES) if not column_of(name)]:
        raise ZkpError(
            f"There is no reservation {min(map(repr, unknown))} to allow.",
            todo=f"Choose from {', '.join(NAMES)} and {COLUMN}NAME.",
        )
    return names


def is_own_draft(reservations: Iterable[Reservation]) -> bool:
    """Whether they include a draft, and every draft is the reader's own."""
    drafts = [reservation for reservation in reservations if reservation.name == "draft"]
    return bool(drafts) and all(reservation.is_own for reservation in drafts)


def unaccepted(reservations: Collection[Reservation], allow: Collection[str]) -> list[Reservation]:
    """Returns all reservations that keep a check from succeeding."""
    accepted = {*allow, *_OF_OWN_DRAFT} if is_own_draft(reservations) else {*allow}
    return [
        reservation
        for reservation in reservations
        if not (reservation.is_own or reservation.is_among(accepted))
    ]


def open_reservations(
    reservations: Collection[Reservation], allow: Collection[str]
) -> tuple[Reservation, ...]:
    """Returns what a reader must still accept: one reservation of each name, and none that another covers."""
    remaining = unaccepted(reservations, allow)
    names = {reservation.name for reservation in remaining}
    by_name: dict[str, Reservation] = {}
    for reservation in remaining:
        if reservation.kind not in names:
            by_name.setdefault(reservation.name, reservation)
    return tuple(by_name.values())
