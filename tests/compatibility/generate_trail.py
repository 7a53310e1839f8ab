"""Writes what 0.5.0 adds: a signed trail with its opening and project, a method 7, and receipts 10.

    python -m tests.compatibility.generate_trail tests/compatibility/publications/0.5.0

Run it once, with the released build. All keys, seeds and setups in it were made for this purpose and protect nothing.
"""

import json
import sys
from contextlib import closing
from pathlib import Path
from unittest.mock import patch

import numpy as np
import pandas as pd

import zkp_nb as zkp
from tests.compatibility.generating import archiving_jobs, extract_receipts
from tests.compatibility.method_pins import reading_of
from tests.signing.conftest import without_page
from tests.stories.methods.marks.authoring import run_notebook
from tests.stories.results.conftest import party
from tests.verification.trails.conftest import READ, STEPS, check, have_signed, kernel, parts_of, staff
from zkp_nb.circuits.plans import shortcuts

TYPED = "raised = older.assign(pay=older.pay + 750)"
STORY = [
    f"import pandas as pd\nfrom IPython.display import Markdown\n{READ}",
    'Markdown(f"Together they are **{staff.age.sum():,}** years old.")',
]
QUERIES = {
    "product": "pay * 12",
    "ratio": "pay / hours",
    "standardised": "(pay - avg(pay) OVER ()) / stddev(pay) OVER ()",
    "filled": "coalesce(score, avg(score) OVER ())",
}


def main(target):
    with archiving_jobs(target), without_page():
        staff().to_csv("staff.csv", index=False)
        write_shortcuts()
        with party("editor"):
            editor = zkp.create_key("editor@example.org")
        with party("author"):
            zkp.create_key("author@example.org")
            have_signed(staff(), "staff")
            write_trails()
            story = zkp.publish_notebook(run_notebook(Path.cwd(), STORY), out="story", accept_warnings=True)
        extract_receipts("story")
        expected = {
            "editor": editor,
            "story": {"id": story.id, "reading": reading_of(zkp.check_result(story.result, story.id))},
            "trails": {
                name: check(f"{name}.html", editor).to_json()["trail"] for name in ("older", "raised")
            },
        }
        Path("expected.json").write_text(json.dumps(expected))
        for path in Path().rglob("*.bases"):
            path.unlink()  # The reply has the same 2.7 MB.


def write_trails():
    with kernel("%zkp_track on", READ, *STEPS, TYPED) as notebook:
        notebook.run('older.zkp.save_trail("older.html")\nraised.zkp.save_trail("raised.html")')
        notebook.run('older.zkp.save_opening("older")\nolder.to_csv("older.csv", index=False)')
    for number, receipt in enumerate(parts_of("raised.html")[1]):
        Path(f"raised-{number}.zkp").write_bytes(receipt.to_bytes())


def write_shortcuts():
    """A verifier accepts shortcuts at any size. `plan_pins/shortcuts.json.xz` has the circuits of large tables."""
    table = pd.DataFrame(
        {
            "id": range(5),
            "pay": [1234.57, 0.07, 70.03, 99999.99, 31.01],
            "hours": [3, 7, 9, 11, 90],
            "score": [1 / 3, np.nan, -22 / 7, 0.0, 5 / 3],
        }
    )
    values = {
        "product": table.pay * 12,
        "ratio": table.pay / table.hours,
        "standardised": (table.pay - table.pay.mean()) / table.pay.std(),
        "filled": table.score.fillna(table.score.mean()),
    }
    with (
        party("analyst"),
        closing(zkp.Project("analyst project")) as project,
        patch.object(shortcuts, "MIN_ROWS", 2),
    ):
        project.commit(table, "t")
        for name, formula in QUERIES.items():
            output = pd.DataFrame({"out": values[name]})
            query = zkp.query(f"SELECT {formula} AS out FROM t ORDER BY id", t=table)
            project.prove(output, [query], name=name).save(name)


if __name__ == "__main__":
    main(Path(sys.argv[1]))
