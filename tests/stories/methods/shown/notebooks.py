"""Makes methods of small notebooks, and shows their results for any table without a proof."""

import json

import numpy as np
import pandas as pd

from zkp_nb.frontends.python.script import Script, ShownOptions
from zkp_nb.proving.bound_table import uncommitted
from zkp_nb.proving.evaluation.plans import bind_frames, evaluate_plan, instantiate
from zkp_nb.stories.methods.evaluation.published import published_rows
from zkp_nb.stories.methods.making.scripts import make_method
from zkp_nb.table import from_frame
from zkp_nb.verification.output_files.shown import showings_of

FIRST_CELL = "import numpy as np, pandas as pd\ndf = pd.read_csv('staff.csv')"


def staff(rows=60, seed=1):
    random = np.random.default_rng(seed)
    return pd.DataFrame(
        {
            "name": [f"Person{number}x" for number in random.permutation(10**4)[:rows]],
            "sex": np.resize([*"FMM"], rows),
            "desk": np.resize(["city", "city", "science", "city", "sport", "science", "city"], rows),
            "age": random.integers(22, 40, rows),
            "pay": random.integers(30_000, 90_000, rows),
        }
    )


def write_notebook(folder, cells, dummy=None):
    """The given cells are numbered from 2. One that starts with `# ` is Markdown."""
    (staff() if dummy is None else dummy).to_csv(folder / "staff.csv", index=False)
    stored = [
        {
            "cell_type": "markdown" if cell.startswith("# ") else "code",
            "source": cell,
            "outputs": ["stale output"],
        }
        for cell in (FIRST_CELL, *cells)
    ]
    (folder / "job.ipynb").write_text(json.dumps({"cells": stored}))


def make(folder, *cells, check=False, dummy=None, rule=None, **options):
    write_notebook(folder, cells, dummy)
    script = Script("job.ipynb", folder, shown=ShownOptions(bool(options))._replace(**options))
    return make_method(script, check=check, rule=rule)


def statuses(method):
    return {result.name: result.status for result in method.notebook.results()}


def published_for(method, table):
    tables = bind_frames({"staff": table})
    published = {}
    for name, template in method.outputs.items():
        output = from_frame(evaluate_plan(instantiate(template, tables), tables).table)
        published[name] = uncommitted(output, name).record, published_rows(output, name)
    return published


def cell_texts(method, table):
    """The text of each given code cell."""
    published = published_for(method, table)
    cells = [cell for cell in method.notebook.cells if cell.kind == "code"][1:]
    return ["".join(it.text for it in showings_of(cell.results, method.files, published)) for cell in cells]
