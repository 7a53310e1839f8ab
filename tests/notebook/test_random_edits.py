"""After any edits the views agree, and their advice leads to the frames of a fresh run."""

import os
from itertools import count
from pathlib import Path
from random import Random

import pytest

from tests.notebook.graph_words_helpers import rows
from tests.notebook.page_helpers import frames, outdated
from tests.notebook.page_helpers import page as page
from tests.notebook.random_edits import Steps, write_people
from zkp_nb.notebook import session


@pytest.mark.slow("workflows")
@pytest.mark.parametrize("seed", range(20 if os.environ.get("ZKP_NB_DEEP") else 3))
def test_the_advice_leads_to_a_fresh_run(page, seed):
    write_people(Path())
    draw, new_ids = Random(seed), map("cell-{}".format, count())
    steps = Steps(draw)
    ids = [next(new_ids) for _ in steps.cells]

    def describe():
        page.describe(**dict(zip(ids, steps.all_code(), strict=True)))

    page.restart()
    describe()
    page.run_from("start")
    card = page.show_card("train")
    for edit in draw.choices(["correct", "rerun", "merge", "delete"], [5, 3, 1, 1], k=12):
        if edit in ("correct", "rerun"):
            index = steps.correct() if edit == "correct" else steps.any_cell()
            page.run(**{ids[index]: steps.code(index)})
        elif edit == "merge" and (index := steps.merge()) is not None:
            ids[index : index + 2] = [next(new_ids)]
            describe()
        elif edit == "delete" and (index := steps.delete()) is not None:
            del ids[index]
            describe()
        page.counts()
        if stale := outdated():
            assert card()["is_outdated"]
            if draw.random() < 0.4:
                continue
            page.run_from(page.state()["problem"][0])
            assert not outdated(), (edit, stale)
        shown = sorted((name, int(size)) for name, size in frames())
        assert shown == steps.fresh_frames(Path()), (
            f"{edit} {steps.all_code()} {rows(session.graph().to_json())}"
        )
        card = page.show_card("train")
        assert not card()["is_outdated"]
