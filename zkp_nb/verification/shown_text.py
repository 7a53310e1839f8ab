"""The marks of a confirmed notebook, and its plain text.

Only our own words start at the margin. The author's lines follow `>`, with the proven figures in guillemets, and
the lines of a proven table follow `|`:

    ✓ Confirmed
    Number of rows by `sex`, on all 500 rows of `staff`.
    > Of «500» people, women earn «3.1%» less.
    | sex  count
    | F      241
"""

from __future__ import annotations

import re
from collections import Counter
from collections.abc import Container, Iterator, Sequence
from itertools import groupby, pairwise
from typing import TYPE_CHECKING, Final, TypeAlias

from zkp_nb.circuits.naming import fence
from zkp_nb.circuits.wording import count_of
from zkp_nb.formats.methods.explanation.shown_results import without_ticks
from zkp_nb.formats.methods.gaps import LEFT_OUT
from zkp_nb.util.text import printable
from zkp_nb.verification.handovers import GAP_SENTENCES
from zkp_nb.verification.output_files.shown import Block, Figure
from zkp_nb.verification.output_files.shown_tables import ShownTable
from zkp_nb.verification.result_lines import Grade
from zkp_nb.verification.shown_cells import Passage, ShownNotebook

if TYPE_CHECKING:
    from zkp_nb.formats.methods.notebook import Notebook

Line: TypeAlias = list[str | Figure]
Paragraph: TypeAlias = list[Line] | ShownTable

CONFIRMED: Final = "✓ Confirmed"
UNCONFIRMED: Final = "? Not confirmed"
"""Its proofs are valid, but the verdict on the whole result is open."""

DRAFT: Final = "Draft"
PROVEN: Final = "✓ Proven"
"""The analyst's mark. Only a reader's check confirms."""

PREPARED: Final = "◐ From prepared data"
TYPED: Final = "◐ With the {}'s numbers"
LONGER: Final = "○ Proven"
"""In a story, it replaces the tick of a result whose line does not say all."""

PREVIEW: Final = "✓ Preview"
"""The mark of a result that has no proof yet, and that will get the tick."""

_WITHOUT_TICK: Final = {
    CONFIRMED: LONGER,
    PROVEN: LONGER,
    DRAFT: f"○ {DRAFT}",
    PREVIEW: "○ Preview, without the tick",
}
_MARKS: Final = {
    "withheld": "– Withheld",
    "unconfirmed": "– Not proven",
}
_GUILLEMETS: Final = re.compile("[«»‹›≪≫《》⟪⟫⪡⪢❮❯]")
_COLOURS: Final = re.compile(r"\x1b\[[0-9;]*m")
_MAX_LINES: Final = 70


def safe_line(text: str) -> str:
    """Text of the author or the data on one line, without control characters and without our tick."""
    return printable(without_ticks(text).replace("\xa0", " ").expandtabs())


def safe_text(text: str) -> str:
    """As `safe_line`, but line breaks stay."""
    return "\n".join(map(safe_line, text.splitlines()))


def mark_of(passage: Passage, verdict: str) -> str:
    """The mark of an output. `verdict` is the mark for those that have proven figures."""
    if passage.left_out or passage.known_reason == LEFT_OUT:
        return "– Left out"
    if passage.kept:
        return "Author's output, not checked"
    if passage.outputs:
        return graded_mark(passage.grade, verdict, passage.writer, is_prepared=bool(passage.prepared))
    if passage.status == "constant":
        return f"{passage.writer.title()}'s text, not checked"
    return _MARKS.get(passage.status, verdict)


def graded_mark(
    grade: Grade | None, verdict: str, writer: str = "author", *, is_prepared: bool = False
) -> str:
    """The mark of a result that has proofs. Only a complete line keeps the tick of `verdict`."""
    if verdict == UNCONFIRMED:
        return verdict
    if grade == "text":
        return f"○ The {writer}'s text"
    if grade == "typed" or is_prepared:
        mark = TYPED.format(writer) if grade == "typed" else PREPARED
        return f"{mark}, draft" if verdict == DRAFT else mark
    return _WITHOUT_TICK.get(verdict, verdict) if grade == "longer" else verdict


def remark_of(passage: Passage) -> str:
    """Our sentence after the mark, if one is needed."""
    if passage.left_out:
        return GAP_SENTENCES[passage.left_out]
    if passage.kept:
        pictures = len(passage.kept.pictures)
        return "No proof covers it." + (f" It has {count_of(pictures, 'picture')}." if pictures else "")
    if passage.known_reason == LEFT_OUT:
        return "The author chose not to publish this result."
    if passage.known_reason:
        return passage.known_reason
    count = len(passage.names)
    if passage.status == "withheld" and count > 1:
        return f"{count} results would show rows of the data, or are withheld on purpose."
    if passage.status == "unconfirmed" and count > 1:
        return f"These {count} results are left out."
    if passage.status == "withheld":
        return "This result would show rows of the data, or is withheld on purpose."
    if passage.status == "unconfirmed":
        return "This result is left out."
    is_drawn = any(isinstance(block, ShownTable) and block.chart for block in passage.blocks)
    if passage.kind == "chart" and not is_drawn:
        return "The notebook draws a chart from this table. The chart is left out, because no proof covers a picture."
    return ""


def file_of(passage: Passage) -> str:
    """The name of the file or the output that it is, or "" if it is shown on the screen."""
    return safe_line(passage.file or (passage.names[0] if passage.kind == "file" else ""))


def paragraphs_of(passage: Passage) -> Iterator[Paragraph]:
    """Yields its tables, and the lines between them. The text of those lines is safe to show."""
    for is_table, blocks in groupby(
        passage.blocks, lambda block: isinstance(block, ShownTable) and not block.is_inline
    ):
        if is_table:
            yield from (block for block in blocks if isinstance(block, ShownTable))
        elif lines := _split_lines([*blocks]):
            yield lines


def _split_lines(blocks: Sequence[Block]) -> list[Line]:
    lines: list[Line] = [[]]
    for block in blocks:
        if not isinstance(block, str):
            lines[-1].append(Figure(safe_line(block.text)))
            continue
        for number, text in enumerate(re.split(r"\r?\n", _COLOURS.sub("", block))):
            if number:
                lines.append([])
            if text:
                lines[-1].append(safe_line(text))
    filled = [number for number, line in enumerate(lines) if line]
    return lines[filled[0] : filled[-1] + 1] if filled else []


def figure_texts(shown: ShownNotebook) -> Iterator[str]:
    """Yields every figure and every cell of a table, in the order in which a page shows them."""
    for passage in shown.passages():
        for paragraph in paragraphs_of(passage):
            if isinstance(paragraph, ShownTable):
                yield from (safe_line(cell) for row in (*paragraph.header, *paragraph.rows) for cell in row)
            else:
                yield from (part.text for line in paragraph for part in line if isinstance(part, Figure))


def passage_lines(
    passage: Passage, verdict: str, *, with_name: bool = False, above: Passage | None = None
) -> Iterator[str]:
    """Yields the mark of an output, and its content. A layer of the chart `above` does not repeat the title."""
    is_layer = above is not None and bool(passage.number) and above.number == passage.number
    earlier_titles = list(map(_title_of, paragraphs_of(above))) if above and is_layer else []
    name = file_of(passage) or (passage.names[0] if with_name else "")
    mark = mark_of(passage, verdict) + (f" ({fence(_unbracketed(name))})" if name else "")
    reason = ""
    if passage.reason and not passage.known_reason:
        reason = f"The author's reason: {_unbracketed(safe_line(passage.reason))!r}"
    yield ". ".join(filter(None, [mark, f"{remark_of(passage)} {reason}".strip()]))
    yield from (_unbracketed(safe_line(text)) for text in passage.told)
    yield from (_unbracketed(safe_line(source.sentence)) for source in passage.prepared)
    for previous, paragraph in pairwise([None, *paragraphs_of(passage)]):
        if isinstance(paragraph, ShownTable):
            if isinstance(previous, ShownTable):
                yield ""
            title = _title_of(paragraph)
            if title and title in earlier_titles:
                yield "This is a part of the chart above."
            elif title:
                yield f"> {_unbracketed(safe_line(title))}"
            yield from (f"| {safe_line(line)}" for line in paragraph.text.split("\n"))
        elif paragraph:
            yield from (f"> {''.join(map(_part_text, line))}".rstrip() for line in paragraph)


def _title_of(paragraph: Paragraph) -> str:
    return paragraph.chart.description.title if isinstance(paragraph, ShownTable) and paragraph.chart else ""


def _part_text(part: str | Figure) -> str:
    return f"«{_unbracketed(part.text)}»" if isinstance(part, Figure) else _unbracketed(part)


def _unbracketed(text: str) -> str:
    return _GUILLEMETS.sub('"', text)


def notebook_lines(shown: ShownNotebook, verdict: str) -> Iterator[str]:
    """Yields the results for a terminal, without the Markdown and the code."""
    yield f'In a line that starts with ">", only the «figures» are proven. The rest is the {shown.writer}\'s text.'
    yield "A figure means only what the method defines. zkp check --report FILE writes the definitions."
    yield ""
    for above, passage in pairwise([None, *shown.passages()]):
        assert passage
        lines = [*passage_lines(passage, verdict, with_name=True, above=above)]
        yield from lines[:_MAX_LINES]
        if len(lines) > _MAX_LINES:
            yield f"… and {count_of(len(lines) - _MAX_LINES, 'more line')}. zkp check --notebook FILE writes them all."
        yield ""
    for number, cell in enumerate(shown.cells, 1):
        if cell.problem:
            yield f"Cell {number} cannot be shown. {safe_line(cell.problem)}"


def tally_sentence(notebook: Notebook, left_out: Container[str] = (), prepared: Container[str] = ()) -> str:
    """How many results have proofs, how many of them rest on prepared data, and how many are left out."""
    counts = Counter[str]()
    for result in notebook.results():
        if result.name in left_out:
            counts["left out"] += 1
        elif result.status == "unconfirmed" and result.reason == LEFT_OUT:
            counts["unpublished"] += 1
        elif result.name in prepared:
            counts["from prepared data"] += 1
        else:
            counts[result.status] += 1
    words = {
        "confirmed": "proven",
        "from prepared data": "from prepared data",
        "withheld": "withheld",
        "unconfirmed": "not proven",
        "unpublished": "left out",
        "left out": "left out by the custodian",
    }
    parts = [f"{count:,} {words[status]}" for status, count in sorted(counts.items()) if status in words]
    sentence = f"Results of the notebook: {', '.join(parts) or 'none'}."
    pairs = (pair for cell in notebook.cells for pair in pairwise(cell.results))
    if any(first.kind == second.kind == "text" for first, second in pairs):
        sentence += " Results that are printed consecutively can share one mark."
    return sentence
