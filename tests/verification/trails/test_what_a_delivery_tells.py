"""A delivery's files and trail are reviewed together, and its author is shown all that they disclose."""

import getpass
import subprocess
import sys
from pathlib import Path

import numpy as np
import pandas as pd
import pytest
from sklearn.model_selection import train_test_split

import zkp_nb as zkp
from tests.stories.results.conftest import party
from tests.verification.trails.conftest import READ, have_signed, kernel, staff
from tests.verification.trails.deliveries_helpers import TRACK

PATIENTS = pd.DataFrame(
    {
        "age": [20 + row * 7 % 45 for row in range(48)],
        "ill": [int(row % 3 == 0) for row in range(48)],
        "town": ["Rarewick" if row == 0 else ("Aton", "Bton")[row % 2] for row in range(48)],
    }
)


@pytest.fixture(autouse=True)
def author(tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)
    PATIENTS.to_csv("patients.csv", index=False)
    with party("author"):
        yield


def test_withheld_labels_that_follow_from_the_trail_stay_private():
    cells = [
        "zkp.set_disclosure(publish=['class-sizes'])",
        "from sklearn.model_selection import train_test_split\npatients = pd.read_csv('patients.csv')",
        "X, y = patients[['age']], patients.ill",
        "X_train, X_test, y_train, y_test = train_test_split(X, y, test_size=12, random_state=0, stratify=y)",
    ]
    labelled = "zkp.deliver('out', X_train=X_train, y_train=y_train"
    with kernel(TRACK, *cells) as notebook:
        # The seed and the class sizes are enough for a reader.
        classes = np.repeat([0, 1], [32, 16])
        guessed = train_test_split(classes, test_size=12, random_state=0, stratify=classes)[1]
        assert notebook.run("y_test.tolist()") == guessed.tolist()

        with pytest.raises(zkp.ZkpError, match=r"labels of `X_test\.parquet` are not delivered, but follow"):
            notebook.run(f"{labelled}, X_test=X_test)")
        assert not Path("out").exists()
        assert "Privacy" not in repr(notebook.run(f"{labelled})"))
        assert "Privacy" not in repr(notebook.run(f"{labelled}, X_test=X_test, y_test=y_test)"))
        notebook.run("zkp.set_disclosure(publish=['class-sizes', 'labels'])")
        assert "Privacy: The labels of" in repr(notebook.run(f"{labelled}, X_test=X_test)"))


def test_the_category_of_a_dropped_person_stays_private():
    cells = [
        "patients = pd.read_csv('patients.csv')",
        "wide = pd.get_dummies(patients)",
        "older = wide[wide.age > 20]",
    ]
    with kernel(TRACK, *cells) as notebook:
        with pytest.raises(zkp.ZkpError, match="No delivered row has `town_Rarewick`"):
            notebook.run("zkp.deliver('out', older=older)")
        assert not Path("out").exists()
        assert "which the trail hides: `town_Rarewick`" in repr(notebook.run("zkp.deliver('out', wide=wide)"))
        notebook.run("rest = older.drop(columns='town_Rarewick')")
        assert "Rarewick" not in repr(notebook.run("zkp.deliver('out', rest=rest)"))


def test_the_preview_has_the_magnitudes_and_the_name_in_the_key(monkeypatch):
    monkeypatch.setattr(getpass, "getuser", lambda: "ada.bell17")
    staff().to_csv("staff.csv", index=False)
    with party("editor"):
        zkp.create_key("editor@example.org")
    statement = have_signed(pd.read_csv("staff.csv"), "staff")
    with kernel(TRACK, READ, "doubled = staff.assign(age=staff.age * 2)") as notebook:
        shown = repr(notebook.run("zkp.deliver('out', doubled=doubled)"))
    assert statement.author.startswith("author+")
    assert "author: `author`" in shown
    assert "rough facts: age is not negative, and its largest value is at most" in shown


@pytest.mark.slow("workflows")
def test_the_preview_tells_two_columns_of_one_name_apart():
    staff().to_csv("staff.csv", index=False)
    with kernel(TRACK, READ, "filled = staff.assign(pay=staff.pay.fillna(staff.pay.median()))") as notebook:
        shown = repr(notebook.run("zkp.deliver('out', filled=filled)"))
    assert "pay in `staff`" in shown
    assert "pay and pay" not in shown


def test_a_trail_goes_on_after_an_erasure_as_the_authors_choice_of_rows():
    visits = PATIENTS.assign(login=[f"ada.bell{row % 12}" for row in range(48)])
    visits.to_parquet("visits.parquet")
    with party("editor"):
        editor = zkp.create_key("editor@example.org")
    have_signed(pd.read_parquet("visits.parquet"), "visits")
    Path("erase.py").write_text("""import sys
import pandas as pd
import zkp_nb as zkp
visits = pd.read_parquet("visits.parquet")
visits = visits[visits.login != sys.argv[1]]
older = visits[visits.age > 30]
zkp.deliver("out", older=older)
""")
    subprocess.run(
        [sys.executable, "-m", "zkp_nb", "run", "erase.py", "ada.bell7"], check=True, capture_output=True
    )

    with party("reader"):
        names = [reservation.name for reservation in zkp.check_result("out", signers=editor).reservations]
        assert names == ["chosen-rows", "chosen-order"]
        assert zkp.check_result("out", signers=editor, allow=names).status == "confirmed"
    kept = [path for path in Path("author project").rglob("*") if path.is_file()]
    assert not [path.name for path in kept if b"ada.bell7" in path.read_bytes()]
