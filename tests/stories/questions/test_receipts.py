"""An answer's receipts, and whether there is an answer at all, follow from the question and the cells."""

import json
import random
import re
from contextlib import chdir, contextmanager
from decimal import Decimal, localcontext
from pathlib import Path
from unittest.mock import patch
from zipfile import ZipFile

import pandas as pd
import pytest

from tests.stories.methods.marks.authoring import READ, run_notebook
from tests.stories.questions.conftest import asked, other_warnings, reviewed
from tests.stories.questions.limits_helpers import number
from tests.stories.questions.tables import published_desk, staff_table
from tests.stories.results.conftest import party
from zkp_nb.errors import MethodError
from zkp_nb.formats.methods.template import Template
from zkp_nb.formats.plan.expressions import rewrite
from zkp_nb.stories.publication.preparing import prepare
from zkp_nb.stories.publication.publishing import publish
from zkp_nb.stories.questions.answering import publish_answer
from zkp_nb.stories.questions.articles import Article
from zkp_nb.stories.questions.limits import read_question

ROWS = 300
LIMB = 11
ARTICLE = [READ, "print(staff.groupby('sex').pay.mean())"]
QUERY = """SELECT sex, sum(pay) s, count(*) FILTER (pay >= 102) a, count(*) FILTER (pay >= 103) b
FROM staff WHERE pay >= 101 GROUP BY sex"""
TIME = re.compile(r"\d{4}-\d\d-\d\dT[\d:]+Z")
RANDOM = re.compile(r"(?=[\d+/=-]*[a-zA-Z])[a-zA-Z\d+/=-]{16,}")
"""A long word with a letter: hexadecimal, base64, or an id. Names of fields have underscores, or are shorter."""


def twin_tables(draw):
    """Two payrolls with the same counts and sums by sex, and their highest pays."""
    pay = [draw.randrange(60_000, 90_000) for _ in range(ROWS)]
    pay[0] = draw.randrange(168_000, 180_000)
    other = [pay[0] + 2_000, pay[1], pay[2] - 2_000, *pay[3:]]
    sexes = ["FM"[row % 2] for row in range(ROWS)]
    return [pd.DataFrame({"sex": sexes, "pay": column}) for column in (pay, other)], (pay[0], other[0])


def bound_for(guess, bits, draw):
    """A bound below every pay, whose distance has more bits exactly from the guess on. Its decimals scale that."""
    with localcontext(prec=200):
        denominators = (2**twos * 5**fives for twos in range(60) for fives in range(60))
        bounds = {denominator: guess - Decimal(2**bits + 3) / denominator for denominator in denominators}
    fitting = [bound for denominator, bound in bounds.items() if bound.as_integer_ratio()[1] == denominator]
    return f"{draw.choice([bound for bound in fitting if 0 < bound < 58_000]):f}"


def hostile_bounds(tops, draw):
    """The guesses lie between the two highest pays. The limits are those of the limbs, and of each width."""
    for limbs in ((2, 4, 5), (6, 5, 2), (12, 2, 2), (18, 2, 2)):
        yield [bound_for(draw.randrange(tops[0] + 1, tops[1]), count * LIMB, draw) for count in limbs]


def without_randomness(part):
    """Proofs, commitments and ids leave their lengths."""
    if isinstance(part, dict):
        return sorted(json.dumps([without_randomness(key), without_randomness(part[key])]) for key in part)
    if isinstance(part, list):
        return [without_randomness(item) for item in part]
    if isinstance(part, str):
        return RANDOM.sub(lambda word: str(len(word[0])), TIME.sub("", part))
    return part


def contents_of(result):
    with ZipFile(result) as archive:
        members = {name: archive.read(name).decode() for name in archive.namelist()}
    return {
        name: without_randomness(json.loads(text) if text[0] == "{" else text)
        for name, text in members.items()
    }


@contextmanager
def published_article(folder, table, cells=ARTICLE):
    folder.mkdir()
    no_page = patch("zkp_nb.stories.publication.destinations.write_result_page", return_value=None)
    with chdir(folder), party("author"), no_page:
        table.to_csv("staff.csv", index=False)
        yield Article.read(publish(prepare(run_notebook(folder, cells)), by="Desk").result)


def outcome_of(article, bounds):
    """All that the asker and the author get to see. The asker edits the file, since SQL would round long bounds."""
    path = Path(asked(article, "question.sql", QUERY).path)
    question = read_question(path)
    literals = {number(101 + at): number(bound) for at, bound in enumerate(bounds)}
    outputs = {
        name: Template(plan=rewrite(template.plan, lambda node: literals.get(node, node)))
        for name, template in question.outputs.items()
    }
    path.write_bytes(question._with_fields(outputs=outputs).to_bytes())
    try:
        answer = reviewed(path)
        return other_warnings(answer) or contents_of(publish_answer(answer).result)
    except MethodError as error:
        return str(error)


@pytest.mark.slow("methods", cases=["1", "2", "3", "4", "5"])
@pytest.mark.parametrize("seed", range(6))
def test_tables_with_equal_cells_give_equal_answers(seed, tmp_path):
    draw = random.Random(seed)
    tables, tops = twin_tables(draw)
    questions = list(hostile_bounds(tops, draw))
    outcomes = []
    for name, table in zip("ab", tables, strict=True):
        with published_article(tmp_path / name, table) as article:
            outcomes.append([outcome_of(article, bounds) for bounds in questions])
    for bounds, ours, theirs in zip(questions, *outcomes, strict=True):
        assert ours == theirs, bounds
    answers, refusals = outcomes[0][:2], outcomes[0][2:]
    assert all(isinstance(answer, dict) for answer in answers), answers
    assert all("could tell single values" in refusal for refusal in refusals)


@pytest.mark.slow("methods")
def test_a_proof_that_the_defaults_do_not_suit_is_a_finding(tmp_path):
    table = staff_table()[["sex", "pay"]]
    table["pay"] = table.pay * 1e9 / 7
    with published_article(tmp_path / "story", table) as article:
        answer = reviewed(asked(article, "total.sql", "SELECT sum(pay) s FROM staff").path)
        (warning,) = other_warnings(answer)
        assert re.match(
            "The proof of .* would tell more than its figures: that the largest magnitude", warning
        )
        assert publish_answer(answer).result.exists()


@pytest.mark.parametrize(
    ("test", "is_allowed"),
    [
        ("pay >= 40000.123456789", True),
        ("pay / hours BETWEEN 1000.5 AND 2000", True),
        (f"pay = {10**37}", True),
        (f"pay BETWEEN 0.001 AND {10**34}", True),
        ("pay >= 0.000000000000000000000000001", False),
        ("pay / hours < 9000000000000000.000001", False),
        (f"(CASE WHEN pay > 0 THEN pay ELSE 0.{'0' * 20}1 END) < 50000", False),
    ],
)
def test_constants_are_limited_by_the_types_alone(test, is_allowed):
    desk = published_desk()
    consents = desk.consents(desk.question(f"SELECT count(*) n FROM staff WHERE {test}"))
    assert consents == [] if is_allowed else "could tell single values" in consents[0]


def test_only_a_stored_float_is_compared_without_consent():
    table = staff_table().assign(score=lambda staff: staff.pay / 7)
    desk = published_desk(table, ["SELECT avg(score) a, avg(score * hours) b FROM staff"])
    assert desk.consents(desk.question("SELECT count(*) n FROM staff WHERE score > 5000.1")) == []
    (item,) = desk.consents(desk.question("SELECT count(*) n FROM staff WHERE score * hours > 150000"))
    assert "could tell single values" in item
