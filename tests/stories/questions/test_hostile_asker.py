"""An asker who knows every column but one asks for many rounds, and an integer solver looks for what that gave them.

The table has three teams in which no two people have the same age, and the story has only counts. The solver gets only
the accepted figures, which the test computes with pandas, and the known columns.
"""

import random
from typing import NamedTuple

import numpy as np
import pandas as pd
import pytest
from scipy.optimize import Bounds, LinearConstraint, milp

from tests.stories.questions.tables import Desk
from zkp_nb.stories.methods.checks.cumulative.cells import Risks

SLOW = pytest.mark.slow("methods")
TEAMS = "abc"
AGES = range(20, 60)
LEVELS = {"ill": (0, 1), "grade": (1, 2, 3, 4), "pay": range(24_000, 70_000)}
THRESHOLDS = {"ill": [1], "grade": [2, 3, 4], "pay": [47_000]}
SEEDS = {"ill": (2, 3), "grade": (1, 2), "pay": (1, 2, 3)}  # With others, no answer may be covered.
OPTIMAL, INFEASIBLE = 0, 2


class Figure(NamedTuple):
    """The count or the sum of the secret values, over some people and those of their values in a range."""

    people: np.ndarray
    is_sum: bool
    low: float = -np.inf
    high: float = np.inf

    def of(self, values):
        return ((self.low <= values) & (values < self.high)) * (values if self.is_sum else 1)


def table(rng, secret):
    people = [{"team": team, "age": age, "night": rng.randrange(2)} for team in TEAMS for age in AGES]
    rng.shuffle(people)
    staff = pd.DataFrame(people)
    staff[secret] = [rng.choice(LEVELS[secret]) for _ in people]
    if secret != "pay":  # Some groups have one value throughout.
        staff.loc[staff.age >= 50, secret] = LEVELS[secret][0]
    return staff


def known_filter(rng, staff, earlier):
    """A condition on the known columns, in SQL and as a mask. Some differ slightly from an accepted one."""
    edge = rng.choice([30, 40, 50, rng.choice(AGES)])
    ages = rng.sample(AGES, rng.choice([12, 20, 28]))
    team = rng.choice(TEAMS)
    options = [
        (f"age >= {edge}", staff.age >= edge),
        (f"age < {edge}", staff.age < edge),
        (f"age IN {tuple(ages)}", staff.age.isin(ages)),
        (f"team = '{team}'", staff.team == team),
        ("night = 1", staff.night == 1),
        ("TRUE", staff.age > 0),
    ]
    sql, mask = rng.choice(options)
    if earlier and rng.random() < 0.3:
        more, narrower = rng.choice(earlier)
        return f"{sql} AND {more}", mask & narrower
    return sql, mask


def question(rng, staff, secret, earlier):
    """Its SQL, its condition on the known columns, and its figures."""
    where, rows = known_filter(rng, staff, earlier)
    key = rng.choice(["", "team", "team", "night"])
    groups = [rows & (staff[key] == label) for label in staff[key].unique()] if key else [rows]
    threshold = rng.choice(THRESHOLDS[secret])
    test, low, high = rng.choice(
        [
            *[("TRUE", -np.inf, np.inf)] * 2,
            (f"{secret} >= {threshold}", threshold, np.inf),
            (f"{secret} < {threshold}", -np.inf, threshold),
        ]
    )
    choices = [("TRUE", rows)]
    if rng.random() < 0.3:
        halves = (sorted(rng.sample(AGES, 20)) for _ in range(rng.choice([1, 6, 30])))
        choices = [(f"age IN {tuple(ages)}", staff.age.isin(ages)) for ages in halves]
    is_sum = (test == "TRUE" or rng.random() < 0.4) and secret != "pay"  # No sum of pay is covered.
    measure = f"sum({secret})" if is_sum else "count(*)"
    columns = [f"{measure} FILTER ({sql}) x{number}" for number, (sql, _) in enumerate(choices)]
    grouping = f"GROUP BY {key}" if key else ""
    sql = f"SELECT {', '.join(filter(None, [key, *columns]))} FROM staff WHERE {where} AND {test} {grouping}"
    figures = [
        Figure((group & mask).to_numpy(), is_sum, low, high) for group in groups for _, mask in choices
    ]
    return sql, (where, rows), figures


class Knowledge:
    """All tables with the same figures. A person has an indicator and an amount for each range of values."""

    def __init__(self, secret, truth, figures):
        self.truth = truth
        edges = np.array([LEVELS[secret][0], *THRESHOLDS[secret], LEVELS[secret][-1] + 1])
        self.lows = edges[:-1]
        widths = np.diff(edges) - 1
        people = np.eye(len(truth))
        ranges = np.eye(len(widths))
        # The variables of a person are the indicators, and then the amounts above each range's lower edge.
        self.values = np.kron(people, [*self.lows, *np.ones(len(widths))])
        self.upper = np.tile([*np.ones(len(widths)), *widths], len(truth))
        self.constraints = [
            LinearConstraint(np.kron(people, [1] * len(widths) + [0] * len(widths)), 1, 1),
            LinearConstraint(np.kron(people, np.hstack([-ranges * widths, ranges])), ub=0),
        ]
        for figure in figures:
            is_taken = (figure.low <= self.lows) & (self.lows < figure.high)
            row = np.kron(figure.people, [*figure.of(self.lows), *(is_taken * figure.is_sum)])
            total = figure.of(truth)[figure.people].sum()
            self.constraints.append(LinearConstraint(row, total, total))

    def other_table(self, person):
        """A table with the same figures in which the person has another value, or None. A timeout fails the test."""
        for low, high in (self.truth[person] + 1, np.inf), (-np.inf, self.truth[person] - 1):
            result = milp(
                np.zeros(len(self.upper)),
                constraints=[*self.constraints, LinearConstraint(self.values[person], low, high)],
                integrality=1,
                bounds=Bounds(0, self.upper),
                options={"time_limit": 300},
            )
            assert result.status in (OPTIMAL, INFEASIBLE), result.message
            if result.status == OPTIMAL:
                return self.values @ result.x.round()
        return None


def determined_person(secret, staff, figures):
    """Someone whose value follows from the figures, or None."""
    truth = staff[secret].to_numpy()
    knowledge = Knowledge(secret, truth, figures)
    is_open = np.zeros(len(truth), bool)
    for person in range(len(truth)):
        if is_open[person]:
            continue
        other = knowledge.other_table(person)
        if other is None:
            return person
        for figure in figures:  # The solver computes with floats.
            assert figure.of(other)[figure.people].sum() == figure.of(truth)[figure.people].sum()
        is_open |= other != truth
    return None


def play(secret, seed, rounds):
    """Returns the table, and the figures of the article and of all answers without a finding."""
    rng = random.Random(f"{secret} {seed}")
    staff = table(rng, secret)
    desk = Desk({"staff": staff})
    lowest = THRESHOLDS[secret][0]
    desk.publish(
        f"SELECT count(*) FILTER ({secret} >= {lowest}) n FROM staff",
        "SELECT team, count(*) n FROM staff WHERE age > 0 AND night >= 0 GROUP BY team",
    )
    figures = [Figure(np.ones(len(staff), bool), is_sum=False, low=lowest)]
    accepted = []
    for _ in range(rounds):
        sql, condition, asked = question(rng, staff, secret, accepted)
        method = desk.question(sql)
        if not desk.consents(method) and not desk.review(method):
            assert desk.is_covered
            figures += asked
            accepted.append(condition)
    assert accepted
    return staff, figures


@pytest.mark.slow("methods", one_in=2)
@pytest.mark.parametrize(
    ("secret", "seed", "rounds"),
    [
        ("ill", 0, 20),
        ("pay", 0, 20),
        *(pytest.param(secret, seed, 60, marks=SLOW) for secret in SEEDS for seed in SEEDS[secret]),
    ],
)
def test_covered_answers_determine_nobodys_value(secret, seed, rounds):
    assert determined_person(secret, *play(secret, seed, rounds)) is None


@pytest.mark.slow("methods")
@pytest.mark.parametrize(
    ("secret", "seed", "rounds"), [("ill", 0, 20), pytest.param("grade", 2, 60, marks=SLOW)]
)
def test_without_the_rule_they_do(secret, seed, rounds, monkeypatch):
    monkeypatch.setattr("zkp_nb.stories.questions.reviewing.cell_risks", lambda *_: Risks())
    assert determined_person(secret, *play(secret, seed, rounds)) is not None
