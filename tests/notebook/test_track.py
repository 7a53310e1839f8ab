"""`zkp.track()` in plain Python. The tests of this module are themselves the user's code."""

import ast
import asyncio
import sys
import threading
from concurrent.futures import ThreadPoolExecutor
from contextlib import contextmanager
from pathlib import Path

import pandas as pd
import pytest

import zkp_nb as zkp
from tests.server.conftest import serving, token
from tests.server.conftest import settings as settings
from zkp_nb.notebook import session
from zkp_nb.notebook.scripts import tracer
from zkp_nb.notebook.scripts.row_loops import is_row_loop
from zkp_nb.server import create_app

LEAST = 18
COLUMNS = ["age", "income"]
UNRELATED = pd.DataFrame({"secret": range(30)})


@pytest.fixture(autouse=True)
def project(tmp_path, monkeypatch):
    monkeypatch.delenv("ZKP_NB_PROJECT", raising=False)
    monkeypatch.chdir(tmp_path)
    yield
    session.close()


def adults_of(frame):
    return frame[frame.age >= LEAST]


@zkp.track()
def prepare(frame, least):
    adults = adults_of(frame)
    return adults.loc[adults.income > least, COLUMNS]


def counting(method, calls):
    return lambda *args, **keywords: calls.append(None) or method(*args, **keywords)


def logged():
    return [line.sentence for line in reversed(session.project().log(100))]


def test_a_block_proves_its_steps_and_logs_no_other_frame(loans):
    with zkp.track() as tracking:
        adults = adults_of(loans)
        assert adults.zkp.prove().exact
    assert "WHERE age >= 18" in adults.zkp.prove().sentence
    assert dict(tracking.status().counts) == {"committed": 1, "proven": 1}
    assert not any("UNRELATED" in sentence for sentence in logged())
    assert [sys.monitoring.get_tool(tool) for tool in (3, 4)] == [None, None]


@pytest.mark.slow("workflows")
def test_a_returned_frame_is_delivered_after_its_function(loans):
    rich = prepare(loans, 1500)
    trail = zkp.deliver("out", rich=rich).audit
    steps = [sentence for sentence in logged() if "SELECT" in sentence]
    assert ["age >= 18" in steps[0], "income > 1500" in steps[1], len(steps)] == [True, True, 2]
    assert trail.trace.came_from(rich.zkp.prove().file.entry.named()["outputs"][0], "frame").exact
    rich["age"] += 1
    with pytest.raises(zkp.ZkpError, match=r"with zkp\.track"):
        zkp.deliver("changed", rich=rich)


@pytest.mark.slow("workflows")
def test_frames_without_variables_and_nested_blocks(loans):
    with zkp.track() as tracking:
        rich = prepare(loans, 1500)
        assert rich[rich.age > 25].zkp.prove().exact
        zkp.deliver("out", old=rich[rich.age > 30])
    assert dict(tracking.status().counts) == {"committed": 1, "proven": 4}
    assert tracking.status().weak == 0


@pytest.mark.slow("workflows")
def test_threads_that_use_the_same_names_at_once_keep_their_own_steps(loans):
    together = threading.Barrier(2, timeout=60)

    @zkp.track()
    def task(frame, is_first):
        frame.zkp.commit()
        together.wait()
        if is_first:
            part = frame[frame.age > 20]
        else:
            part = frame[frame.income > 1400]
        together.wait()
        return part.zkp.prove()

    with ThreadPoolExecutor(2) as pool:
        first, second = pool.map(task, [loans, loans.assign(age=loans.age + 1)], [True, False])
    assert (first.exact, second.exact) == (True, True)
    assert "age > 20" in first.sentence
    assert "income > 1400" in second.sentence


@pytest.mark.slow("workflows")
def test_coroutines_and_wrapping_context_managers(loans):
    @zkp.track()
    async def task(frame):
        await asyncio.sleep(0)
        return frame[frame.age > 20]

    @contextmanager
    def audited():
        with zkp.track():
            yield

    older = asyncio.run(task(loans))
    with audited():
        oldest = older[older.age > 30]
    assert zkp.trace([older.zkp.prove(), oldest.zkp.prove()]).came_from("oldest", "frame").exact


@pytest.fixture
def tracked_test():
    with zkp.track() as tracking:
        yield tracking


@pytest.mark.slow("workflows")
def test_a_fixture_tracks_its_test(loans, tracked_test):
    adults = loans[loans.age >= 21]
    assert "age >= 21" in adults.zkp.prove().sentence


@pytest.mark.slow("workflows")
def test_it_runs_beside_a_debugger_and_passes_errors_on(loans):
    lines = []

    def debugger(frame, event, value):
        if frame.f_code is adults_of.__code__:
            lines.append(event)
            return debugger
        return None

    made = []

    def fail():
        with zkp.track():
            adults = adults_of(loans)
            made.append(adults)
            return adults["missing"]

    earlier = sys.gettrace()
    sys.settrace(debugger)
    try:
        with pytest.raises(KeyError, match="missing"):
            fail()
    finally:
        sys.settrace(earlier)
    assert lines == ["call", "line", "return"]
    assert made[0].zkp.prove().exact


@pytest.mark.slow("workflows")
def test_a_long_loop_is_left_alone_and_the_code_after_it_is_followed(loans, monkeypatch):
    events = []
    for name in ("started", "moved", "ended"):
        monkeypatch.setattr(tracer.Follower, name, counting(getattr(tracer.Follower, name), events))

    def increment(number):
        return number + 1

    with zkp.track():
        total = 0
        for _ in range(100_000):
            total = increment(total)
        adults = adults_of(loans)
    assert total == 100_000
    assert len(events) < 1_000
    assert adults.zkp.prove().exact


def heading(year):
    return f"income_{year}"


@pytest.mark.slow("workflows")
def test_a_helper_that_is_no_longer_traced_still_gives_exact_steps(loans):
    with zkp.track():
        wide = loans
        for year in range(12):
            wide = wide.assign(**{heading(year): wide.income + year})
        chosen = wide[[heading(year) for year in range(12)]]
    assert session.trail_of(chosen.zkp.prove()).is_exact


def test_a_loop_over_rows_is_one_exact_step(loans):
    with zkp.track():
        kept = loans
        for label in loans.index:
            if loans.loc[label, "age"] % 9 == 0:
                kept = kept.drop(label)
    assert len(kept) < len(loans) - 1
    receipt = kept.zkp.prove()
    assert receipt.exact
    assert "FROM loans" in receipt.sentence


@pytest.mark.parametrize(
    ("code", "is_one_statement"),
    [
        ("for _, row in df.iterrows(): total += max(row.pay, 0)", True),
        ("for at in range(len(df)): df.loc[at, 'pay'] += 1", True),
        ("for at in range(len(frames)): frames[at] = frames[at].dropna()", False),
        ("for row in files.itertuples(): part = pd.read_csv(row.path)", False),
        ("for row in files.itertuples(): export(row)", False),
        ("for label in df.index: df.drop(label).zkp.prove()", False),
    ],
)
def test_a_loop_over_rows_is_traced_if_an_iteration_may_use_a_file_or_a_proof(code, is_one_statement):
    assert is_row_loop(ast.parse(code).body[0]) == is_one_statement


@pytest.mark.slow("workflows")
def test_each_fold_of_a_loop_has_its_own_step(loans):
    from sklearn.model_selection import KFold

    receipts = []
    with zkp.track():
        for _, (fit, _held) in enumerate(KFold(3, shuffle=True, random_state=0).split(loans)):
            train = loans.iloc[fit]
            receipts.append(train.zkp.prove())
    assert [receipt.exact for receipt in receipts] == [True] * 3


@pytest.mark.slow("workflows")
def test_a_value_from_run_time_is_not_published(loans):
    Path("least.txt").write_text("1517.5")
    least = float(Path("least.txt").read_text())
    prepare(loans, least)
    with zkp.track():
        rich = loans[loans.income > least + 100]
    assert len(rich) < len(loans)
    assert not any("517" in sentence or "617" in sentence for sentence in logged())


def test_the_code_runs_although_nothing_can_be_logged(loans, tmp_path, monkeypatch):
    (tmp_path / "other.txt").touch()
    monkeypatch.setenv("ZKP_NB_PROJECT", str(tmp_path))
    with pytest.warns(RuntimeWarning, match="Nothing was followed") as caught:
        rich = prepare(loans, 1500)
    assert rich.equals(loans.loc[loans.income > 1500, COLUMNS])
    assert caught[0].filename == __file__


def test_a_weak_step_without_tracking_names_the_remedy(loans):
    loans.zkp.commit("loans")
    receipt = loans[loans.age >= 18].zkp.prove()
    assert not receipt.exact
    assert "`with zkp.track():`, or run the script with `zkp run`" in str(receipt)


@pytest.mark.slow("workflows")
def test_a_block_may_connect_to_a_server(loans, settings):
    with serving(create_app(settings())) as url:
        with zkp.track():
            project = zkp.connect(url, token(), tell=lambda _: None)
            frame = loans.copy()
            adults = adults_of(frame.assign(age=frame.age + 1))
        receipt = adults.zkp.prove()
        assert (receipt.exact, receipt.ledger_id) == (True, project.ledger_id)
