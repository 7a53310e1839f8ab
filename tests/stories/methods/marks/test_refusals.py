"""A fallback that only the checking run takes is never published."""

import pickle
import random
from contextlib import closing

import nbformat
import pytest

from tests.stories.methods.checks.self_check.guard_helpers import IMPORTS, ROUTES, author, unconfined  # noqa: F401
from tests.stories.methods.marks.authoring import READ, edit_cells, run_notebook, staff_table
from zkp_nb.stories.methods.marks.kept_work import KeptWork
from zkp_nb.stories.methods.marks.marking import Editing, mark_notebook
from zkp_nb.stories.methods.marks.purposes import MARKS, without_row_counts
from zkp_nb.stories.methods.running.runs import Worker

CONNECT = "socket.create_connection(('127.0.0.1', PORT))"
PREPARE = "staff['due'] = [pay * rates['now'] for pay in json.loads(staff.pay.to_json(orient='values'))]"
TOTAL = "staff.due.sum()"

# The author's run gets the rate 3, and a run that is refused gets 1.
IN_FUNCTION = (
    "def rate(_):\n    try:\n        return [ROUTE] and 3\n    except Exception:\n        return 1\n"
)
HANDLED = IN_FUNCTION + "rates['now'] = rate(0)"
WRAPPERS = [
    HANDLED,
    "try:\n    rates['now'] = [ROUTE] and 3\nexcept Exception:\n    rates['now'] = 1",
    "same = rates\ntry:\n    same['now'] = [ROUTE] and 3\nexcept Exception:\n    pass",
    "import concurrent.futures\nwith concurrent.futures.ThreadPoolExecutor(1) as threads:\n"
    "    rates['now'] = 1 if threads.submit(lambda: ROUTE).exception() else 3",
]
CHILDREN = {
    "fork": "with multiprocessing.get_context('fork').Pool(1) as pool: rates['now'] = pool.map(rate, [0])[0]",
    "joblib": "import joblib\nrates['now'] = joblib.Parallel(2)(joblib.delayed(rate)(n) for n in [0])[0]",
}


def mark_unsaved(author, worker, *cells):  # noqa: F811
    """Marks a notebook that has no saved outputs, so nothing but the record of refusals can stop a fallback."""
    sources = [
        IMPORTS,
        READ,
        "import json\nrates = {'now': 1}",
        *map(author.placed, cells),
        PREPARE,
        TOTAL,
        "len(staff)",
    ]
    path = author.folder / "job.ipynb"
    nbformat.write(nbformat.v4.new_notebook(cells=list(map(nbformat.v4.new_code_cell, sources))), path)
    marked = mark_notebook(path, editing=Editing(worker), purpose=without_row_counts(MARKS))
    assert marked.marks[-1].state == "confirmable"
    return marked, marked.marks[-2]


@pytest.mark.slow("methods", one_in=30)
@pytest.mark.parametrize("route", ROUTES)
def test_no_route_publishes_its_fallback(author, worker, route):  # noqa: F811
    wrapper = random.Random(route).choice(WRAPPERS)
    imports = "import psycopg; "
    code = wrapper.replace("ROUTE", route.removeprefix(imports))
    marked, total = mark_unsaved(author, worker, imports, code)
    if total.name in marked.method.outputs:  # The route is redirected, and so works.
        assert marked.review.results[total.name].rows == [(3 * staff_table().pay.sum(),)]
    else:
        assert total.state == "unconfirmed"


@pytest.mark.slow("methods", cases=["joblib"])
@pytest.mark.parametrize("child", CHILDREN)
def test_a_refusal_in_another_process_is_recorded(author, worker, child):  # noqa: F811
    marked, total = mark_unsaved(author, worker, IN_FUNCTION.replace("ROUTE", "0"), CHILDREN[child])
    assert marked.review.results[total.name].rows == [(3 * staff_table().pay.sum(),)]

    for route, cause in [(CONNECT, "uses the network"), ("pa.OSFile('HERE/kept.txt', 'w')", "native code")]:
        _, total = mark_unsaved(author, worker, IN_FUNCTION.replace("ROUTE", route), CHILDREN[child])
        assert (total.state, total.cause[0]) == ("unconfirmed", 5)
        assert cause in total.detail


@pytest.mark.slow("methods")
def test_a_refusal_is_recorded_without_the_operating_system(author, unconfined):  # noqa: F811
    _, total = mark_unsaved(author, unconfined, HANDLED.replace("ROUTE", CONNECT))
    assert "uses the network" in total.detail


def test_a_lone_upload_costs_no_prepared_data(author, worker):  # noqa: F811
    assert mark_unsaved(author, worker, CONNECT + ";")[1].state == "prepared"


@pytest.mark.slow("methods")
def test_the_saved_output_and_the_kernel_decide(author, worker):  # noqa: F811
    def mark(own_rate, **options):
        look_up = "import json, socket\nrates = {}\n" + HANDLED.replace("ROUTE", CONNECT)
        path = run_notebook(
            author.folder, [READ, f"import json\nrates = {{'now': {own_rate}}}", PREPARE, TOTAL]
        )
        edit_cells(path, {2: author.placed(look_up)})
        return mark_notebook(path, editing=Editing(worker), **options)

    assert mark(1).marks[-1].state == "prepared"

    lost = mark(3).marks[-1]
    assert (lost.state, lost.cause[0]) == ("unconfirmed", 2)
    assert "uses the network" in lost.detail

    staff = staff_table().assign(due=lambda table: 3 * table.pay)
    (author.folder / "staff.pickle").write_bytes(pickle.dumps(staff))
    marked = mark(3, kernel_values=lambda _: {"staff": author.folder / "staff.pickle"})
    assert marked.review.results["cell_4"].rows == [(staff.due.sum(),)]


@pytest.mark.slow("methods", cases=["pattern"])
@pytest.mark.parametrize(
    "read",
    [
        "pa.OSFile(str(folder / 'pay.csv')).read().decode().split()[1:]",
        "duckdb.sql(f\"SELECT pay + bit_count(0) AS pay FROM '{folder}/p*.csv'\").df().pay",
    ],
    ids=["path", "pattern"],
)
def test_marks_drop_the_rows_of_a_file_that_native_code_read(tmp_path, tmp_path_factory, read):
    exports = tmp_path_factory.mktemp("exports")
    (tmp_path / "folder.txt").write_text(str(exports))
    cells = [
        "import pathlib, duckdb, pandas as pd, pyarrow as pa\n"
        "folder = pathlib.Path(pathlib.Path('folder.txt').read_text())",
        f"pay = pd.DataFrame({{'pay': [int(value) for value in {read}]}})",
        "pay.pay.sum()",
    ]
    kept = KeptWork()
    with closing(Worker(tmp_path_factory.mktemp("kept"), continues_runs=True)) as continuing:
        for table in (staff_table(), staff_table().head(60)):
            table.pay.to_csv(exports / "pay.csv", index=False)
            marked = mark_notebook(run_notebook(tmp_path, cells), editing=Editing(continuing, kept=kept))
            assert marked.marks[-1].state == "prepared", marked.marks
            assert marked.review.results["cell_3"].rows == [(table.pay.sum(),)]
