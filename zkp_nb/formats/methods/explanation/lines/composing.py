"""Writes the line of an output from its form: its figures, its keys, its units, and then its rows."""

from __future__ import annotations

from collections.abc import Collection, Mapping, Sequence
from typing import Final, NamedTuple

from zkp_nb.formats.methods.explanation import terms as t
from zkp_nb.formats.methods.explanation.formulas import given_name
from zkp_nb.formats.methods.explanation.idioms import Presence
from zkp_nb.formats.methods.explanation.lines.figures import TOTALS, Figure, figure_list, figure_of
from zkp_nb.formats.methods.explanation.lines.form import Form, RowSet, form_of, key_of
from zkp_nb.formats.methods.explanation.lines.idioms import is_present, spells_month
from zkp_nb.formats.methods.explanation.lines.plain_forms import PlainForms
from zkp_nb.formats.methods.explanation.lines.scopes import (
    Listing,
    Ranking,
    scope_of,
    statistics_in,
    with_operands,
)
from zkp_nb.formats.methods.explanation.lines.series import Block, Display, Label, blocks_of
from zkp_nb.formats.methods.explanation.lines.words import (
    MAX_CHANGES,
    MAX_LENGTH,
    SUBJECT,
    Words,
    column_name,
    listed,
)
from zkp_nb.formats.methods.explanation.translation import Translation

_NO_HEADINGS: Final = ("", "index", "label")
_ITS_FIGURE: Final = t.Category("its figure")


class CompleteLine(NamedTuple):
    """What an output is, the conditions on its rows, which may be empty, and the rows that its measures use."""

    subject: str
    conditions: str
    row_sets: Sequence[RowSet]


def complete_line(
    translation: Translation, display: Display, complete: Presence, columns: Mapping[str, Collection[str]]
) -> CompleteLine:
    """Returns the line of an output.

    Args:
        complete: knows the columns that are committed without nulls.
        columns: all columns of each source.

    Raises:
        NoWording: no short line says all that decides its figures and labels.
    """
    forms = PlainForms(translation.terms, complete)
    blocks = blocks_of(translation, display, forms)
    form = form_of(blocks, forms)
    words = Words(form.scope, columns)
    figures, totals = _figures_of(blocks, words)
    main = blocks[0]
    keys = _key_texts(main, [level for level in display.levels if level], words, forms)
    if figures:
        subject = figure_list(figures, words, f" by {listed(keys)}" if keys else "")
    elif keys and len(blocks) == 1 and not main.captions:
        subject = f"values of {listed(keys)}"
    else:
        raise t.NoWording
    remarks = [*_label_changes(main.labels, words), *_captions(blocks, display, words), *totals]
    if len(display.label_names) > MAX_CHANGES:
        raise t.NoWording
    if display.label_names:
        remarks.append(f"with its labels also named {listed(list(map(given_name, display.label_names)))}")
    remarks += _choices(blocks, words)
    if display.reversed_axes:
        remarks.append(f"with its {listed(display.reversed_axes)} on a reversed axis")
    subject = ", ".join([subject[:1].upper() + subject[1:], *remarks])
    conditions = ", ".join(filter(None, [*words.joins(form.table), _row_conditions(form, words)]))
    if len(f"{subject}{conditions}".replace("`", "")) > MAX_LENGTH:
        raise t.NoWording
    return CompleteLine(subject, conditions, form.row_sets(forms))


def _figures_of(blocks: Sequence[Block], words: Words) -> tuple[list[Figure], list[str]]:
    """The figures, and a remark on those that only repeat them for larger groups."""
    main = blocks[0]
    figures = []
    totals: dict[tuple[t.Value, ...], list[Figure]] = {}
    for block in blocks:
        is_like_main = (
            block.scope._replace(choices=()) == main.scope._replace(choices=())
            and block.labels == main.labels
        )
        for series in block.series:
            keys = (*block.scope.keys, *filter(None, [series.pivot]))
            if set(keys) < set(words.context.keys) and not TOTALS.isdisjoint(series.names):
                names = tuple(name for name in series.names if name not in TOTALS)
                own_words = words._replace(context=words.context._replace(keys=keys))
                totals.setdefault(keys, []).append(figure_of(series._replace(names=names), own_words))
                if not is_like_main and (block.labels or block.scope.choices or block.scope.keys):
                    raise t.NoWording
            elif is_like_main:
                figures.append(figure_of(series, words))
            else:
                raise t.NoWording
        if not block.series and block is not main:
            raise t.NoWording
    remarks = []
    for keys, own in totals.items():
        if [figure.text for figure in own] != [figure.text for figure in figures]:
            raise t.NoWording
        remarks.append(
            f"by {listed([f'{words.for_rows().phrase(key):NOUN}' for key in keys])}" if keys else "overall"
        )
    return figures, [f"and also {listed(remarks)}"] if remarks else []


def _key_texts(main: Block, levels: Sequence[str], words: Words, forms: PlainForms) -> list[str]:
    """Each key, with its heading if that is not its own name. A key without a label would leave the groups unnamed."""
    texts = []
    for key in words.context.keys:
        headings = [label.heading for label in main.labels if key_of(label, main.scope.keys) is key]
        if key in main.scope.keys and not headings:
            raise t.NoWording
        names = (
            {*_NO_HEADINGS, *_column_names(key)[:1]} if len(_column_names(key)) == 1 else set(_NO_HEADINGS)
        )
        remarks = [
            f"shown as {given_name(heading)}"
            for heading in dict.fromkeys(headings or levels)
            if heading not in names
        ]
        if not (forms.is_never_missing(key) or _is_required(key, words.context.tests)):
            remarks.append("also if missing")
        text = f"{words.for_rows().phrase(key):NOUN}"
        texts.append(f"{text} ({', '.join(remarks)})" if remarks else text)
    return texts


def _is_required(key: t.Value, tests: Collection[t.Value]) -> bool:
    """The form has checked that every row has a bin."""
    is_bin = isinstance(key, t.Apply) and key.function in ("equal_bins", "listed_bins")
    return is_bin or is_present(key) in tests


def _column_names(value: t.Value) -> list[str]:
    values = (term for term in t.reachable([value]) if isinstance(term, t.Field))
    return list(dict.fromkeys(filter(None, map(column_name, values))))


def _label_changes(labels: Sequence[Label], words: Words) -> list[str]:
    remarks = []
    keys = words.context.keys
    for label in labels:
        key = key_of(label, keys)
        value = label.value
        if value is key or value is t.Apply("to_string", (key,)) or spells_month(value, key):
            continue
        if isinstance(value, t.Apply) and value.function == "map" and value.args[0] is key:
            owner = f" in {words.for_rows().phrase(key):NOUN}" if len(keys) > 1 else ""
            remarks.append(f"with {words.for_rows().changes(value, 'shown')}{owner}")
        else:
            remarks.append(f"labelled with {words.for_rows().phrase(value):NOUN}")
    return remarks


def _captions(blocks: Sequence[Block], display: Display, words: Words) -> list[str]:
    """The headings above fixed labels, unless they name the one column that tells the figures apart."""
    has_pivot = len(words.context.keys) > len(blocks[0].scope.keys)
    headings = [*blocks[0].captions, *([] if has_pivot else filter(None, display.levels))]
    tested: set[str] = set()
    for series in (series for block in blocks for series in block.series):
        for measure in statistics_in(series.figure, words.context.keys):
            own_tests = (test for test in scope_of(measure).tests if test not in words.context.tests)
            tested.update(name for test in own_tests for name in _column_names(test))
    natural = {*_NO_HEADINGS, *(tested if len(tested) == 1 else ())}
    return [f"under the heading {given_name(heading)}" for heading in headings if heading not in natural]


def _choices(blocks: Sequence[Block], words: Words) -> list[str]:
    """What selects among the groups. It must be the same in all blocks."""
    texts = {tuple(_choice_text(choice, block, words) for choice in block.scope.choices) for block in blocks}
    if len(texts) > 1:
        raise t.NoWording
    return list(texts.pop())


def _choice_text(choice: t.Value | Listing | Ranking, block: Block, words: Words) -> str:
    words = words._replace(subject=_ITS_FIGURE)
    if isinstance(choice, Listing):
        return f"only for {listed([f'{words.phrase(value)}' for value in choice.values])}"
    own = figure_of(block.series[0], words).core if len(block.series) == 1 else None
    has_unit = own is not None and figure_of(block.series[0], words).has_unit

    def abbreviated(value: t.Value) -> t.Value:
        return with_operands(value, lambda part: _ITS_FIGURE if part is own and not has_unit else None)

    if isinstance(choice, Ranking):
        order = words.order(choice.order._replace(value=abbreviated(choice.order.value)))
        text = f"only the first {choice.limit:,} by {order}"
    else:
        text = f"only where {words.phrase(abbreviated(choice)).as_test():LOGIC}"
    return text.replace(SUBJECT, "that figure")


def _row_conditions(form: Form, words: Words) -> str:
    """A grouping leaves out the rows without a key. That goes without saying, unless a later test depends on it."""
    tests = form.tests
    implied = form.implied
    last = max(
        (place for place, test in enumerate(tests) if test not in implied and statistics_in(test)), default=-1
    )
    stated = [test for place, test in enumerate(tests) if place <= last or test not in implied]
    return f"where {words.conditions(stated)}" if stated else ""
