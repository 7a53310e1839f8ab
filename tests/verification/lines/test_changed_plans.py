"""Two results that have the tick and the same line have the same figures under the same labels.

Random cells are compiled, and each plan is then changed in one place, as an author could do in a method's file.
"""

import math
from collections import Counter
from random import Random

import pytest

from tests.verification.lines.changed_plans_helpers import (
    GRAMMAR,
    changed_template,
    only,
)
from tests.verification.lines.stories import Story
from zkp_nb.errors import ZkpError
from zkp_nb.formats.methods.notebook import ROW_COUNT, TablePart, column_decimals, decimals_of
from zkp_nb.formats.plan import operators as op
from zkp_nb.formats.plan.expressions import Call, Literal, distinct_nodes
from zkp_nb.proving.evaluation.plans import evaluate_plan, instantiate

CELLS_PER_SEED = 20
CHANGES_PER_CELL = 32


class Expansion(dict):
    def __init__(self, draw):
        self.draw = draw

    def __missing__(self, symbol):
        return self.draw.choice(GRAMMAR[symbol]).format_map(self)


def cells_of(story, cell, template):
    """Each figure by its labels and its heading, or None if the plan has no proof.

    A group without rows may be absent, blank or 0, so such figures are left out.
    """
    result = story.results[cell]
    try:
        template.check()
        evaluated = evaluate_plan(instantiate(template, story.marked.tables), story.marked.tables)
    except ZkpError:
        return None
    index = next(
        table.index for file in story.method.files for table in file.tables if table.output in result.outputs
    )
    width = len(evaluated.columns) - len(index)
    # A key is a label also if it is no index. Row numbers and the length of a table are neither.
    places = [place for place, heading in enumerate(index, width) if heading not in (ROW_COUNT, " ")]
    figures = Counter()
    for row in evaluated.rows:
        texts = [place for place in range(width) if isinstance(row[place], str)]
        labels = tuple(str(row[place]) for place in (*texts, *places))
        for place, name in enumerate(evaluated.columns[:width]):
            value = row[place]
            if value and not (isinstance(value, float) and math.isnan(value)):
                is_label = place in texts
                if not is_label or len(texts) == width:
                    figures[labels, name, value if is_label else as_shown(value, result, name)] += 1
    return figures


def as_shown(value, result, name):
    decimals = [
        column_decimals(part, name) if isinstance(part, TablePart) else decimals_of(part.spec)
        for part in result.parts
        if isinstance(part, TablePart) or getattr(part, "column", None) == name
    ]
    return round(float(value), min((places for places in decimals if places is not None), default=9))


@pytest.mark.slow("methods", one_in=8)
@pytest.mark.parametrize("seed", range(8))
def test_a_changed_figure_changes_its_line_or_loses_the_tick(seed, tmp_path):
    draw = Random(seed)
    cells = list(dict.fromkeys(Expansion(draw)["cell"] for _ in range(CELLS_PER_SEED)))
    story = Story(tmp_path, cells)
    tally = Counter()
    for cell in filter(story.results.get, cells):
        (output,) = story.results[cell].outputs
        template = story.method.outputs[output].model_copy(update={"notes": ()})
        line = story.line(cell)
        by_line = {line.text: template}
        for _ in range(CHANGES_PER_CELL):
            changed = changed_template(template, story.method.schemas, draw)
            if changed == template:
                continue
            tally["plans"] += 1
            tally["with a tick"] += line.grade == "complete"
            after = story.line(
                cell,
                story.method.model_copy(update={"outputs": {output: changed}, "notebook": only(story, cell)}),
            )
            if after.grade != "complete":
                tally["without a tick"] += 1
            elif (other := by_line.setdefault(after.text, changed)) is changed:
                tally["other line"] += 1
            else:
                pair = [cells_of(story, cell, own) for own in (other, changed)]
                tally["same line"] += None not in pair
                assert None in pair or pair[0] == pair[1], (cell, after.text, difference(other, changed))
    assert tally["plans"] > 500
    assert tally["with a tick"] > tally["plans"] / 2
    assert min(tally["without a tick"], tally["other line"], tally["same line"]) > 20


def difference(first, second):
    """The smallest parts that only one of two templates has."""
    nodes = [list(distinct_nodes([template])) for template in (first, second)]
    return [
        [
            repr(node)[:300] if isinstance(node, Call | Literal | op.Measure) else type(node).__name__
            for node in own
            if node not in set(other)
        ][:3]
        for own, other in (nodes, nodes[::-1])
    ]
