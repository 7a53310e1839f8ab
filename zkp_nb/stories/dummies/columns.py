"""What may be taken from a real column, and the cells that are invented from that.

Three things are taken, each only if `MIN_PEOPLE` share it: categories, the forms of the other cells, and a rounded
range without its extremes. The kinds of empty cell and the types are taken however rare they are, since one such cell
changes how a library reads the column.

Invented cells do not avoid the real values, because the gaps among them would then show those values.
"""

from __future__ import annotations

import math
import re
from collections import Counter, defaultdict
from collections.abc import Hashable, Iterable, Sequence
from datetime import date
from itertools import cycle, islice
from typing import Final

from zkp_nb.stories.dummies.files import Cells
from zkp_nb.stories.dummies.forms import (
    RANDOM,
    Form,
    NumberForm,
    TextForm,
    TimeForm,
    compact_date_pattern,
    date_patterns,
    parse_cell,
    parse_compact_date,
)
from zkp_nb.table.readers.fields import NULL_WORDS

MIN_PEOPLE: Final = 10

_MAX_LABELS: Final = 100
_MAX_CODES: Final = 25
"""With more distinct numbers or dates, a column holds measurements."""

_MAX_AFFIX_WORDS: Final = 2
"""So many words around a number are a code or a unit, as in `12.50 per hour`. More are a note."""

_WORD: Final = re.compile(r"[^\W\d_]+")
_ATTEMPTS: Final = 50
_MARKERS: Final = NULL_WORDS | {"-", "--", "?", ".", "..", "inf", "-inf"}


def is_empty(cell: Hashable) -> bool:
    """Whether it is null, or a usual marker in place of a value."""
    if isinstance(cell, float):
        return not math.isfinite(cell)
    return cell is None or (isinstance(cell, str) and cell.strip() in _MARKERS)


class ColumnModel:
    """A real column.

    Args:
        people: the person of each row.
        names_people: its values are private however many rows have them, as the name of a manager is.
        limit: the largest number that its type holds.

    Attributes:
        counts: the rows of each value that is not empty.
        categories: the real values that the dummy may have.
    """

    def __init__(self, cells: Cells, people: Sequence[int], *, names_people: bool, limit: float) -> None:
        self.names_people = names_people
        self.counts = Counter(cell for cell in cells if not is_empty(cell))
        self.is_unique = len(self.counts) == self.counts.total() > 1
        self._limit = limit
        self._empties = [*{repr(cell): cell for cell in cells if is_empty(cell)}.values()]
        self._empty_share = round(1 - self.counts.total() / len(cells), 1)
        owned = {pair for pair in zip(cells, people, strict=True) if pair[0] in self.counts}
        patterns = date_patterns([cell for cell in islice(self.counts, 1_000) if isinstance(cell, str)])
        compact = compact_date_pattern(list(islice(self.counts, 1_000)))
        parsed = {
            cell: parse_compact_date(cell, compact) or parse_cell(cell, patterns) for cell in self.counts
        }
        by_family: dict[Hashable, dict[int, float]] = defaultdict(dict)
        for cell, person in owned:
            form, number = parsed[cell]
            by_family[_family(form)][person] = number
        self._numbers = {family: sorted(numbers.values()) for family, numbers in by_family.items()}
        self._forms = {cell: self._public_form(form) for cell, (form, _) in parsed.items()}
        self.is_text = any(isinstance(form, TextForm) for form in self._forms.values())
        self.categories = self._shared_values(Counter(cell for cell, _ in owned))

    def real_words(self) -> list[str]:
        """The spellings with real words that invented cells can have, such as `EMP-…`."""
        forms = [form for form in self._forms.values() if isinstance(form, NumberForm)]
        spellings = {f"{form.prefix}…{form.suffix}" for form in forms}
        return sorted(filter(_WORD.search, spellings))

    def _public_form(self, form: Form) -> Form:
        if (
            isinstance(form, NumberForm)
            and len(_WORD.findall(f"{form.prefix} {form.suffix}")) > _MAX_AFFIX_WORDS
        ):
            return TextForm(form.kind)
        is_plain = isinstance(form, NumberForm) and not (form.prefix + form.suffix).strip(" +$£€%")
        if is_plain or isinstance(form, TimeForm) or len(self._numbers[_family(form)]) >= MIN_PEOPLE:
            return form
        return TextForm(form.kind)

    def _shared_values(self, people: Counter[Hashable]) -> Cells:
        shared = [
            cell for cell, count in people.most_common() if count >= MIN_PEOPLE and not self.names_people
        ]
        most = _MAX_LABELS if self.is_text else _MAX_CODES
        if 2 * sum(people[cell] for cell in shared[:most]) < people.total() or (
            len(shared) > most and not self.is_text
        ):
            # Among measurements or free text, only a value such as 0 or "unknown" is a category.
            shared = [cell for cell in shared if 10 * people[cell] >= people.total()]
        truths = [cell for cell in people if str(cell).lower() in ("true", "false")]
        return sorted({*shared[:most], *truths}, key=str)

    def draw(self, rows: int) -> Cells:
        """So many cells in a random order. None is empty, unless all real ones are."""
        if not self.counts:
            return [*islice(cycle(self._empties), rows)]
        others = self.counts.keys() - self.categories
        if not self.categories:
            return self.invent(rows)
        share = round(sum(self.counts[cell] for cell in others) / self.counts.total(), 1)
        # Even one rare label tells the compiler that the list of categories is incomplete.
        least = len({self._forms[cell] for cell in others})
        cells = self.invent(min(max(round(share * rows), least), max(rows - len(self.categories), 0)))
        cells += islice(cycle(self.categories), min(rows - len(cells), MIN_PEOPLE * len(self.categories)))
        cells += RANDOM.choices(self.categories, k=rows - len(cells))
        RANDOM.shuffle(cells)
        return cells

    def invent(self, count: int) -> Cells:
        """Cells in the forms of the values that are no categories, each form at least once."""
        others = self.counts.keys() - self.categories or self.counts.keys()
        forms = Counter(self._forms[cell] for cell in others)
        chosen = [*forms, *RANDOM.choices([*forms], [*forms.values()], k=count)][:count]
        if self.is_text and not self.is_unique:
            # With more labels than the real column has, a pivot of the dummy could be too wide.
            chosen = chosen[: max(len(forms), 1 << len(others).bit_length() - 1)]
        cells: Cells = []
        taken = {*self.categories}
        for form in chosen:
            cells.append(self._invent_cell(form, taken))
            if self.is_unique:
                taken.add(cells[-1])
        texts = [
            place for place, form in enumerate(chosen) if isinstance(form, TextForm) and form.kind is str
        ]
        if texts:
            cells[texts[0]] = _as_demanding(str(cells[texts[0]]), map(str, others))
        cells = [*islice(cycle(cells), count)]
        RANDOM.shuffle(cells)
        return cells

    def invent_keys(self, count: int) -> Cells:
        """Distinct cells. Serial numbers leave no gaps, so those get one more digit than the real ones."""
        ((form, _),) = Counter(self._forms.values()).most_common(1)
        if not isinstance(form, NumberForm):
            return [*dict.fromkeys(self.invent(2 * count))][:count]
        start = 10 ** len(f"{abs(self._numbers[_family(form)][-1]):.0f}")
        if start + count > min(self._limit, 2**53):
            start = 0
        serial = [form.write(number) for number in range(start, start + count) if number <= self._limit]
        # One key that is no number makes a reader take all for text.
        return [TextForm().write(0), *serial][:count] if self.is_text else serial

    def distinct_values(self, most: int | None = None) -> Cells:
        """The categories and a few invented cells. Without categories, `most` cells, or about as many as are real."""
        others = self.counts.keys() - self.categories
        if self.categories:
            count = min(len(others), 3)
        else:
            count = most or 1 << len(others).bit_length() - 1
        forms = RANDOM.choices([self._forms[cell] for cell in others], k=count)
        values = set(self.categories)
        for form in forms:
            values.add(self._invent_cell(form, values))
        return sorted(values, key=str)

    def _invent_cell(self, form: Form, taken: set[Hashable]) -> Hashable:
        low, high = self._range(form)
        for attempt in range(4 * _ATTEMPTS):
            widened = high + (high - low) * (attempt // _ATTEMPTS)
            cell = form.write(RANDOM.uniform(max(low, -self._limit), min(widened, self._limit)))
            if cell not in taken:
                break
        return cell

    def _range(self, form: Form) -> tuple[float, float]:
        inner = self._numbers.get(_family(form), [])
        ends = (inner[MIN_PEOPLE - 1], inner[-MIN_PEOPLE]) if len(inner) >= 2 * MIN_PEOPLE else None
        if isinstance(form, TimeForm):
            years = [date.fromordinal(max(int(day), 1)).year for day in ends] if ends else [2020, 2023]
            first, last = (min(max(year, 1901), 2100) for year in years)
            return date(first, 1, 1).toordinal(), date(last, 12, 31).toordinal()
        if ends is None:
            return 1, 100
        low, high = ends
        step = 10.0 ** math.floor(math.log10(high - low or abs(high) or 1))
        return math.floor(low / step) * step, max(math.ceil(high / step), math.floor(low / step) + 1) * step

    def empty_cells(self, rows: int) -> Cells:
        """Those that a dummy of so many rows has: every kind, and at most a quarter of all."""
        count = max(len(self._empties), round(min(self._empty_share, 0.25) * rows))
        return [*islice(cycle(self._empties), count)]


def _family(form: Form) -> Hashable:
    """What cells have in common if their values can be compared."""
    if isinstance(form, NumberForm):
        return form.prefix, form.suffix
    return "time" if isinstance(form, TimeForm) else form


def _as_demanding(text: str, real: Iterable[str]) -> str:
    """With an accent and about as long, if a real text is. The method and the size of its setup depend on both."""
    texts = [*real]
    longest = max(len(other.encode()) for other in texts)
    accented = text if all(map(str.isascii, texts)) else f"{text}é"
    return accented.ljust(1 << longest.bit_length(), "x") if longest > 31 else accented
