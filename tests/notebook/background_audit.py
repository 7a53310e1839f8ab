"""Tracks a varied notebook in a fresh interpreter, and prints what background threads imported or changed."""

import json
import locale
import os
import random
import signal
import sys
import threading
import warnings

from IPython.core.interactiveshell import InteractiveShell

SALES = """{
    "id": range(12), "price": [1.25 * i for i in range(12)], "city": [" Lviv", "kyiv ", None] * 4, "sold": [0, 1] * 6,
    "day": [datetime.datetime(2024, 1 + i, 3) for i in range(12)],
}"""
NOTEBOOKS = {
    "pandas": [
        f"import datetime, numpy as np, pandas as pd\nsales = pd.DataFrame({SALES})",
        "dear = sales[sales.price > 3].sort_values('price').head(5)",
        "totals = sales.groupby('city', as_index=False).agg(total=('price', 'sum'))",
        "joined = sales[['id', 'city']].merge(totals, on='city')",
        "months = sales.assign(month=sales.day.dt.month, late=sales.day > pd.to_datetime('2024-05-01'))",
        "typed = sales.query('id > 2').astype({'sold': 'float64', 'city': 'category'})",
        "wide = sales.pivot_table(index='sold', columns='city', values='id', aggfunc='sum')",
        "odd = sales.assign(id=[hash((i, 1)) % 97 for i in sales.id])",
        "sales.city.value_counts()",
        "sales.to_csv('sales.csv', index=False)\nread = pd.read_csv('sales.csv').dropna()",
        "from sklearn.model_selection import train_test_split\ntrain, test = train_test_split(sales, random_state=0)",
    ],
    "polars": [
        f"import datetime, polars as pl, zkp_nb as zkp\nsales = pl.DataFrame({SALES})",
        "dear = sales.filter(pl.col('price') > 3).with_columns(month=pl.col('day').dt.month())",
        "totals = sales.group_by('city').agg(pl.col('id').sum())",
        "asked = zkp.sql('SELECT sold, COUNT(*) AS n FROM sales WHERE id > 1 GROUP BY sold')",
    ],
}

SETTERS = {
    os.chdir, os.putenv, os.unsetenv, os.umask, sys.setrecursionlimit, sys.setswitchinterval,
    sys.set_int_max_str_digits, signal._signal.signal, print,
}  # fmt: skip
PYTHON_SETTERS = {"set_option", "_set_option", "reset_option", "set_printoptions", "set_config"}
found = set()


class Imports:
    def find_spec(self, name, path, target=None):
        if threading.current_thread() is not threading.main_thread():
            attempted.add(name)


def state():
    """What user code can observe of the process, where no call of a function reveals a change."""
    return {
        "warnings": (id(vars(warnings)["filters"]), len(vars(warnings)["filters"]), warnings.showwarning),
        "streams": (sys.stdout, sys.stderr, sys.excepthook),
        "locale": locale.setlocale(locale.LC_ALL),
        "path": len(sys.path),
    }


def profile(frame, event, arg):
    """Sees changes that are undone a moment later, too."""
    if event == "c_call":
        if getattr(arg, "__self__", None) is random._inst or (arg.__name__ in NAMES and arg in SETTERS):
            found.add(f"{arg.__name__} in {frame.f_globals['__name__']}")
    elif event == "call" and frame.f_code.co_name in PYTHON_SETTERS:
        found.add(f"{frame.f_code.co_name} in {frame.f_back.f_globals['__name__']}")
    elif (
        before
        and event == "return"
        and frame.f_code.co_name in ("__enter__", "simplefilter", "filterwarnings")
    ):
        found.update(name for name, value in state().items() if value != before[name])


def random_state():
    return str(sys.modules["numpy"].random.get_state())


NAMES = {setter.__name__ for setter in SETTERS}
attempted, before = set(), None
shell = InteractiveShell.instance()
shell.run_cell("%load_ext zkp_nb").raise_error()
shell.run_cell("%zkp_track on --log-all").raise_error()

from zkp_nb.notebook import session  # noqa: E402

threading.setprofile(profile)
for cell in NOTEBOOKS[sys.argv[1]]:
    # The thread works only after the cell, so that every change is its own.
    with session.lock:
        shell.run_cell(cell, store_history=True).raise_error()
        session.tracking._worker.isolation.resume()
        sys.meta_path.insert(0, imports := Imports())
        seeds, before = random_state(), state()
    session.tracking.wait()
    sys.meta_path.remove(imports)
    found.update(f"import {name}" for name in attempted if name in sys.modules)
    attempted.clear()
    found.update(name for name, value in state().items() if value != before[name])
    before = None
    if random_state() != seeds:
        found.add("numpy's random state")
print(json.dumps({"changes": sorted(found), "states": session.tracking.status().counts}))
