"""`read_time` against the libraries themselves, and against a prover that reads another time."""

import random
import re
from datetime import datetime, timedelta

import duckdb
import pandas as pd
import polars as pl
import pytest

from tests.circuits.statements.plans.building import S, T, number, select, string
from tests.circuits.statements.plans.forger import Forger, table
from tests.circuits.statements.plans.forgeries_helpers import proven
from tests.circuits.statements.plans.strings.string_plans_helpers import circuit_of
from tests.circuits.statements.plans.strings.transducers_helpers import results
from zkp_nb.circuits.plans.constraints import Balance
from zkp_nb.circuits.plans.strings.forward_transducers import ForwardTransducer
from zkp_nb.formats.plan.expressions import Unsupported, call
from zkp_nb.frontends.pandas.time_parsers import read_time
from zkp_nb.proving.evaluation.plans import bind_frames, evaluate_plan
from zkp_nb.stories.methods.evaluation.missed_times import time_errors
from zkp_nb.verification.verifiers import verify_all

EPOCH = datetime(1970, 1, 1)
MICROSECOND = timedelta(microseconds=1)
SLOW_FORMATS = [
    "%Y-%m-%d",
    "%Y%m%d",
    "%d%m%y",
    "%d%m%Y%H%M%S",
    "%Y-%m",
    "%B %Y",
    "%H:%M",
    "%B %d, %Y",
    "%d-%b-%y %I:%M %p",
    "%Y-%m-%dT%H:%M:%S.%f",
]
EDITS = ["", "", "", " ", " ", "\t", "\xa0", "0", "1", "3", "6", "-", "+", "t", "\u0663"]
UNUSUAL = r"[\xa0\u0663]|\+\d|60|\.(\d{7}|$)|\d\D$"


def untidy_texts(form, count):
    chance = random.Random(form)
    for _ in range(count):
        text = (EPOCH + timedelta(days=chance.uniform(-999, 30_000))).strftime(form)
        text = text.replace("0", chance.choice(["0", "", " "]), chance.randrange(3))
        for _ in range(chance.randrange(3)):
            place = chance.randrange(len(text) + 1)
            text = text[:place] + chance.choice(EDITS) + text[place + chance.randrange(3) :]
        yield text


def is_unusual(text, form):
    has_minus_sign = text.count("-") > form.count("-")
    return has_minus_sign or re.search(UNUSUAL, text)


def by_python(text, form):
    try:
        return (datetime.strptime(text, form) - EPOCH) // MICROSECOND
    except ValueError:
        return None


def microseconds_by(library, texts, form):
    if library == "python":
        return [by_python(text, form) for text in texts]
    if library == "duckdb":
        rows = duckdb.execute(f"SELECT epoch_us(try_strptime(unnest(?), '{form}'))", [texts]).fetchall()
        return [time for (time,) in rows]
    if library == "polars":
        return pl.Series(texts).str.to_datetime(form, strict=False).dt.epoch().to_list()
    times = pd.to_datetime(pd.Series(texts), format=form, errors="coerce")
    return pl.Series(times.to_numpy("M8[us]")).dt.epoch().to_list()


@pytest.mark.filterwarnings("ignore:Detected the pattern")
@pytest.mark.parametrize("library", ["python", "pandas", "polars", "duckdb"])
@pytest.mark.parametrize(
    "form", ["%d/%m/%Y", *(pytest.param(form, marks=pytest.mark.slow("circuits")) for form in SLOW_FORMATS)]
)
def test_untidy_times_are_those_of_the_library(library, form):
    is_query = library == "duckdb"
    time = call("read_time", S, string(form), string(library)) if is_query else read_time(S, form, library)
    own_form, dialect = (constant.value for constant in time.args[1:])
    texts = [*untidy_texts(form, 1000)]
    results("dialect", (own_form, dialect), texts[:200])  # Each has exactly one accepting run.
    microseconds = call("floor", call("*", call("epoch", time), number(10**6)))
    result = evaluate_plan(
        select(T, S, time=microseconds), bind_frames({"t": pd.DataFrame({"s": texts})})
    ).table
    found = dict(pl.DataFrame(result).rows())
    expected = dict(zip(texts, microseconds_by(library, texts, form), strict=True))
    missed = [text for text in found if found[text] != expected[text]]
    assert all(found[text] is None and is_unusual(text, form) for text in missed), missed
    assert len(missed) < 100
    for text in missed[:3]:
        tables = bind_frames({"t": pd.DataFrame({"s": [text]})})
        assert "treats as missing" in time_errors({"out": select(T, time=time)}, tables)["out"].what


def day_in(dialect):
    return select(T, day=call("day", call("read_time", S, string("%d/%m/%Y"), string(dialect))))


@pytest.mark.parametrize(
    ("dialect", "text"),
    [
        ("pandas", "today"),
        ("python", "1\u0663/03/2024"),
        ("polars", "5/3/+2024"),
        ("duckdb", " Epoch"),
        ("duckdb", "infinity"),
    ],
)
def test_a_time_that_only_the_library_reads_is_null_and_found(dialect, text):
    tables = bind_frames({"t": pd.DataFrame({"s": [text]})})
    assert evaluate_plan(day_in(dialect), tables).rows == [(None,)]
    assert "treats as missing" in time_errors({"out": day_in(dialect)}, tables)["out"].what


def test_a_date_in_the_year_zero_cannot_be_published():
    plan = select(T, day=call("read_time", S, string("%d/%m/%Y"), string("polars")))
    with pytest.raises(Unsupported, match="outside the years"):
        evaluate_plan(plan, bind_frames({"t": pd.DataFrame({"s": ["5/3/00"]})}))


PLAN = day_in("pandas")
ROWS = {"t": table(s=[" 5/03/2024", " 15/03/2024"])}


def forger_of(days, choices):
    return Forger(PLAN, ROWS, table(day=days), choices=choices, version=3)


@pytest.fixture
def choices():
    return circuit_of(PLAN, ROWS, table(day=[5, None])).choices


@pytest.mark.slow("circuits")
def test_both_verifiers_accept_an_honest_witness(choices, monkeypatch):
    verify_all(*proven(PLAN, forger_of([5, None], choices), monkeypatch), verifier="both")


@pytest.mark.parametrize("keeps_symbols", [False, True])
@pytest.mark.parametrize(("old", "new", "days"), [(b" 5", b" 6", [6, None]), (b" 5", b"x5", [None, None])])
def test_the_run_of_another_time(old, new, days, keeps_symbols, choices, monkeypatch):
    run = ForwardTransducer.run

    def forged(self, texts):
        steps = run(self, [text.replace(old, new) for text in texts])
        return steps._replace(symbols=run(self, texts).symbols) if keeps_symbols else steps

    monkeypatch.setattr(ForwardTransducer, "run", forged)
    assert forger_of(pd.array(days, "Int64"), choices).violated() == [Balance]
