"""Writes receipts of version 11, and a story with a method of version 8.

    python -m tests.compatibility.generate_v11 tests/compatibility/v11

Run it once, with the released build. All keys, seeds and setups in it were made for this purpose and protect nothing.
"""

import json
import shutil
import sys
from pathlib import Path

import pandas as pd

import zkp_nb as zkp
from tests.compatibility.generating import archiving_jobs, extract_receipts
from tests.compatibility.method_pins import reading_of
from tests.signing.conftest import without_page
from tests.stories.methods.marks.authoring import run_notebook
from tests.stories.results.conftest import party
from tests.verification.trails.conftest import kernel

READ = 'doses = pd.read_excel("doses.xlsx")'
PREPARE = f"""
import numpy as np
import pandas as pd
import zkp_nb as zkp
from sklearn.model_selection import KFold, train_test_split

zkp.set_disclosure(publish=["class-sizes"])
{READ}
"""
SHUFFLES = {
    "sample": "doses.sample(frac=0.5, random_state=0)",
    "counted": "doses.sample(7, random_state=np.random.default_rng(0))",
    "train": "train_test_split(doses, test_size=0.25, random_state=0)[0]",
    "rest": "train_test_split(doses, train_size=0.7, random_state=0)[1]",
    "stratified": "train_test_split(doses, test_size=0.2, stratify=doses.ward, random_state=0)[1]",
    "fold": "doses.iloc[list(KFold(4, shuffle=True, random_state=0).split(doses))[1][1]]",
    "unshuffled": "train_test_split(doses, test_size=5, shuffle=False)[1]",
}
MIXED = {
    "numbers": 'pd.to_numeric(doses.dose, errors="coerce").to_frame()',
    "replaced": 'doses.dose.replace("trace", 0.1).to_frame()',
}
STORY = [
    f"import pandas as pd\n{READ}",
    'print(pd.to_numeric(doses.dose.replace("trace", 0.5)).sum())',
]
KEPT_SUFFIXES = (".zkp", ".result", ".json")


def doses():
    amounts = [("trace", 4.5, 7, 2.25)[row % 4] for row in range(48)]
    return pd.DataFrame({"ward": [row % 3 for row in range(48)], "dose": pd.Series(amounts, dtype=object)})


def main(target):
    with archiving_jobs(target), without_page():
        doses().to_excel("doses.xlsx", index=False)
        with party("analyst"):
            write_steps()
        with party("author"):
            zkp.create_key("author@example.org")
            story = zkp.publish_notebook(run_notebook(Path.cwd(), STORY), out="story", accept_warnings=True)
            reading = reading_of(zkp.check_result(story.result, story.id))
        extract_receipts("story")
        Path("expected.json").write_text(json.dumps({"id": story.id, "reading": reading}))
        delete_private_files()


def write_steps():
    with kernel(PREPARE, "%zkp_commit doses") as notebook:
        for name, code in (SHUFFLES | MIXED).items():
            notebook.run(f"{name} = {code}")
            notebook.run(f"%zkp_prove {name}").save(name)


def delete_private_files():
    """Keeps only what a reader gets. The setups in the parties' folders take megabytes."""
    for path in Path().iterdir():
        if path.is_dir():
            shutil.rmtree(path)
        elif path.suffix not in KEPT_SUFFIXES:
            path.unlink()


if __name__ == "__main__":
    main(Path(sys.argv[1]))
