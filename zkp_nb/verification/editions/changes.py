"""What changed between two editions, as records and in words."""

from __future__ import annotations

from collections import Counter
from collections.abc import Iterator
from dataclasses import dataclass
from typing import Final, Literal, NamedTuple

from zkp_nb.circuits.naming import fence
from zkp_nb.circuits.wording import count_of

_MAX_LISTED_MOVES: Final = 6


class SourceChange(NamedTuple):
    """A source of either edition.

    Attributes:
        state: "same" if it has the same dataset id. Another id does not show that the values differ.
        rows: its row counts before and after, if both are public.
        is_prepared: an unproven step made it.
        lost_signers, new_signers: the names in the keys that signed it only before, and only now.
    """

    name: str
    state: Literal["same", "new", "added", "removed"]
    rows: tuple[int, int] | None = None
    is_prepared: bool = False
    lost_signers: tuple[str, ...] = ()
    new_signers: tuple[str, ...] = ()

    @property
    def is_newly_signed(self) -> bool:
        """Whether it has a new id and a new signature, and no other known difference."""
        has_same_size = self.rows is None or self.rows[0] == self.rows[1]
        return self.state == "new" and bool(self.new_signers) and has_same_size


class Move(NamedTuple):
    """A figure that differs. None stands for a figure that one edition does not have."""

    place: str
    before: str | None
    after: str | None


class ResultChange(NamedTuple):
    """A proven result of either edition.

    Attributes:
        moves: None if the figures could not be compared.
        number: its number in the article; 0 if it has none.
        unlisted_moves: how many figures differ, if the author has asked not to repeat the earlier ones.
    """

    name: str
    steps: Literal["same", "changed", "added", "removed"]
    moves: tuple[Move, ...] | None = None
    number: int = 0
    unlisted_moves: int = 0


@dataclass(frozen=True)
class Changes:
    """The differences from an earlier edition.

    Attributes:
        has_same_text: the author's name, text, pictures, labels and formats are the same.
        gap: why the figures were not compared, or "". Without `sources`, nothing was compared.
        withdrawal: a sentence if the earlier edition was withdrawn, or "".
        since_first: the differences from the first edition, without figures, if that is not the earlier one.
    """

    sources: tuple[SourceChange, ...] = ()
    results: tuple[ResultChange, ...] = ()
    has_same_text: bool = False
    gap: str = ""
    withdrawal: str = ""
    since_first: Changes | None = None

    @property
    def has_same_data(self) -> bool:
        """Whether both editions are shown to rest on the same datasets."""
        return bool(self.sources) and all(source.state == "same" for source in self.sources)

    @property
    def has_same_steps(self) -> bool:
        """Whether both editions have the same results, each by the same steps."""
        return bool(self.sources) and all(result.steps == "same" for result in self.results)

    @property
    def _is_only_signed(self) -> bool:
        """Whether new signatures explain all new dataset ids. A signer's setup gives the same values another id."""
        changed = [source for source in self.sources if source.state != "same"]
        has_moved = any(not _is_unchanged(result) and result.steps == "same" for result in self.results)
        return bool(changed) and all(source.is_newly_signed for source in changed) and not has_moved

    @property
    def gist(self) -> str:
        """Such as "same steps, new data"."""
        if not self.sources:
            return "not compared"
        data = "same data" if self.has_same_data else "new data"
        if self._is_only_signed:
            data = "newly signed data"
        elif any(source.new_signers for source in self.sources):
            data += ", a new signature"
        if any(source.lost_signers for source in self.sources):
            data += ", a signature lost"
        if not self.has_same_steps:
            return f"changed steps, {data}"
        # The code of a prepared step lacks its literals and the functions that it calls.
        is_prepared_again = any(source.is_prepared for source in self.sources if source.state == "new")
        steps = "same proven steps" if is_prepared_again else "same steps"
        return f"{steps}, {data}" if self.has_same_text else f"{steps}, {data}, changed text or layout"

    def sentences(self) -> Iterator[str]:
        """Yields all differences. Results without any are only counted."""
        if self.withdrawal:
            yield self.withdrawal
        for source in self.sources:
            yield _source_sentence(source)
            yield from _signature_sentences(source)
        unchanged = Counter(result.moves is None for result in self.results if _is_unchanged(result))
        yield from (_result_sentence(result) for result in self.results if not _is_unchanged(result))
        for is_uncompared, count in unchanged.items():
            figures = "" if is_uncompared else " and figures"
            yield f"{count_of(count, 'result')} kept {'its' if count == 1 else 'their'} steps{figures}."
        if self.sources and not self.has_same_text:
            yield "The author's name, text or layout changed."
        if self.gap:
            yield f"The {'figures' if self.sources else 'editions'} were not compared. {self.gap}"
        if self.since_first:
            yield f"Since edition 1: {self.since_first.gist}. {self.since_first.withdrawal}".rstrip()

    def to_json(self) -> dict[str, object]:
        """Returns it as JSON values."""
        results = [
            {
                "name": result.name,
                "steps": result.steps,
                "moves": None if result.moves is None else [move._asdict() for move in result.moves],
            }
            | ({"unlisted_moves": result.unlisted_moves} if result.unlisted_moves else {})
            for result in self.results
        ]
        return {
            "same_data": self.has_same_data,
            "same_steps": self.has_same_steps,
            "same_text": self.has_same_text,
            "sources": [
                {"name": source.name, "state": source.state, "prepared": source.is_prepared}
                | ({"lost_signers": list(source.lost_signers)} if source.lost_signers else {})
                for source in self.sources
            ],
            "results": results,
            "gap": self.gap,
            "withdrawal": self.withdrawal,
            "since_first": self.since_first.to_json() if self.since_first else None,
        }


def _is_unchanged(result: ResultChange) -> bool:
    return result.steps == "same" and not (result.moves or result.unlisted_moves)


def _source_sentence(source: SourceChange) -> str:
    name = fence(source.name)
    if source.state == "same":
        return f"{name} is the same dataset."
    if source.state != "new":
        return f"The dataset {name} was {source.state}."
    if source.is_prepared:
        return f"{name} was prepared again. Nothing shows whether that unproven step is the same."
    if source.is_newly_signed:
        return (
            f"{name} has a new id, which signing can give it. Nothing shows whether its values are the same."
        )
    if source.rows and source.rows[0] != source.rows[1]:
        return (
            f"{name} is a new dataset, with {count_of(source.rows[1], 'row')} in place of {source.rows[0]:,}."
        )
    return f"{name} is a new dataset. Nothing shows whether its values are the same."


def _signature_sentences(source: SourceChange) -> Iterator[str]:
    for signer in source.lost_signers:
        yield f"{fence(source.name)} has lost the signature that it had under the name {fence(signer)}."
    for signer in source.new_signers:
        yield f"{fence(source.name)} has a new signature under the name {fence(signer)}."


def _result_sentence(result: ResultChange) -> str:
    if result.steps == "removed":
        return f"The earlier result {fence(result.name)} was removed, or is not proven in this edition."
    name = f"Result {result.number} ({fence(result.name)})" if result.number else fence(result.name)
    if result.steps == "added":
        return f"{name} was added."
    steps = f"{name} has {'the same' if result.steps == 'same' else 'changed'} steps"
    if result.unlisted_moves:
        moved = count_of(result.unlisted_moves, "figure")
        return f"{steps}, and {moved} moved. The author has asked not to repeat the earlier ones."
    if not result.moves:
        return f"{steps}." if result.moves is None else f"{steps}, and the same figures."
    moves = [_move_text(move) for move in result.moves[:_MAX_LISTED_MOVES]]
    if len(result.moves) > len(moves):
        moves.append(f"and {len(result.moves) - len(moves):,} more")
    return f"{steps}, and {count_of(len(result.moves), 'figure')} moved: {'; '.join(moves)}."


def _move_text(move: Move) -> str:
    before, after = ("none" if text is None else fence(text) for text in (move.before, move.after))
    return f"{fence(move.place)} from {before} to {after}" if move.place else f"from {before} to {after}"
