"""Writes what 0.7.0 adds: receipts of version 12, sealed deliveries, requests, a server's log and methods of version 9.

    python -m tests.compatibility.generate_v12 tests/compatibility/publications/0.7.0

Run it once, with the released build. All keys, seeds and setups in it were made for this purpose and protect nothing.
"""

import json
import shutil
import sys
from contextlib import closing
from pathlib import Path

import numpy as np
import pandas as pd

import zkp_nb as zkp
from tests.compatibility.generate_delivery import FILES_OF_SPLIT, RECEIVE, drop_verifier, findings_of
from tests.compatibility.generating import archiving_jobs, extract_receipts
from tests.compatibility.method_pins import reading_of
from tests.signing.conftest import without_page
from tests.stories.methods.marks.authoring import run_notebook
from tests.stories.register.conftest import member_of, running_node
from tests.stories.results.conftest import party
from tests.verification.trails.conftest import READ, SPLIT, STATEMENT, STEPS, check, kernel, staff

PREPARE = """
import numpy as np
import polars as pl
from sklearn.model_selection import train_test_split

visits, wards = pd.read_parquet("visits.parquet"), pd.read_parquet("wards.parquet")
day = pd.read_parquet("day.parquet")
same_day = pl.read_parquet("day.parquet")
"""
LEAN = {
    "filtered": "visits[visits.minutes > 30]",
    "complete": "visits.dropna()",
    "first": 'visits.drop_duplicates("ward")',
    "ranked": 'visits.sort_values("minutes", kind="stable")',
    "train": "train_test_split(visits, test_size=0.25, random_state=0)[0]",
    "joined": 'visits.merge(wards, on="ward", how="left")',
    "dummies": 'pd.get_dummies(visits, columns=["kind"])',
    "binned": "visits.assign(band=pd.cut(visits.minutes, [-1, 20, 50, 100], labels=False))",
    "trimmed": 'visits[visits.kind.str.strip() != "a"]',
}
ADDITIONS = {
    "waves": "day.assign(rise=np.sin(day.minutes / 10), fall=np.cos(day.minutes / 10))",
    "recent": 'day.assign(recent=day.rolling("3h", on="began").minutes.mean())',
    "trend": "day.assign(trend=day.minutes.ewm(span=5).mean())",
    "drawn": "same_day.sample(7, seed=1)",
}
CHANGES = """
later = day.assign(minutes=day.minutes.mask(day.id == 9, 1)).iloc[2:]
%zkp_commit later
later.zkp.changes(day, on="id")
"""
EDITIONS = {
    "first": "print(staff.pay.max())",
    "second": "print(staff[staff.age < 50].pay.max())",
}


def visits(rows):
    """Lean circuits need more than 4,096 rows."""
    ids = np.arange(rows)
    return pd.DataFrame(
        {
            "id": ids,
            "ward": ids * 7 % 300,
            "kind": np.resize(["a", " b", "c "], rows),
            "minutes": ids * 37 % 90,
            "fee": np.where(ids % 11 == 0, np.nan, ids % 40),
        }
    )


def teams():
    return pd.DataFrame({"team": ["north", "south", "west"], "floor": [1, 2, 2]})


def main(target):
    with archiving_jobs(target), without_page():
        with party("analyst"):
            write_steps()
        staff().to_csv("staff.csv", index=False)
        teams().to_csv("teams.csv", index=False)
        keys = {}
        for name in ("editor", "ann", "ben"):
            with party(name):
                keys[name] = zkp.create_key(f"{name}@example.org")
        with party("ann"):
            have_both_signed()
            write_second_request()
            deliver_clean_data()
        with party("ben"), kernel("%zkp_track on", RECEIVE, *SPLIT) as notebook:
            notebook.run(f"zkp.deliver('split', {FILES_OF_SPLIT}, with_setup=False)")
        with running_node(Path("server").absolute()) as server:
            server.client.put("/api/v1/register", json={"public": True}).raise_for_status()
            with member_of(server, "ann"):
                editions = publish_editions()
            with member_of(server, "tess"), kernel("%zkp_track on", READ, STEPS[0]) as notebook:
                notebook.run("zkp.deliver('draft', paid=paid)")
            entries = server.client.get("/api/v1/entries").raise_for_status().json()
        for trail in Path().glob("*/trail.html"):
            drop_verifier(trail)
        trails = {name: findings_of(check(name, keys["editor"])) for name in ("clean", "split")}
        expected = {"keys": keys, "trails": trails, "editions": editions, "entries": entries}
        expected["entries of ben"] = count_entries("ben")
        Path("expected.json").write_text(json.dumps(expected))
        delete_unused_files()


def write_steps():
    visits(5000).to_parquet("visits.parquet")
    pd.DataFrame({"ward": range(300), "beds": np.arange(300) % 9}).to_parquet("wards.parquet")
    began = pd.date_range("2027-01-04", periods=24, freq="50min")
    visits(24)[["id", "minutes"]].assign(began=began).to_parquet("day.parquet")
    commits = [f"%zkp_commit {name}" for name in ("visits", "wards", "day", "same_day")]
    with kernel(PREPARE, *commits) as notebook:
        for name, code in (LEAN | ADDITIONS).items():
            notebook.run(f"{name} = {code}")
            notebook.run(f"%zkp_prove {name}").save(name)
        notebook.run(CHANGES).save("changes")


def have_both_signed():
    """The editor compares one of the two tables."""
    request = zkp.request_signature(staff=staff(), teams=teams(), out="both.request")
    with party("editor"):
        inspected = zkp.inspect_request(request)
        inspected.tables["staff"].compare("staff.csv")
        reply = zkp.sign_request(inspected, STATEMENT)
    zkp.adopt_signatures(reply)


def write_second_request():
    """It names the editor's setup, so the reply leaves that out. The reply is not adopted."""
    request = zkp.request_signature(staff().head(30), tables="early")
    with party("editor"):
        zkp.sign_request(request, STATEMENT)


def deliver_clean_data():
    Path("README.txt").write_text("The staff whose pay is known.\n")
    with kernel("%zkp_track on", READ, STEPS[0]) as notebook:
        notebook.run("zkp.deliver('clean', paid=paid, attach='README.txt')")


def publish_editions():
    """The first has the highest pay, which is a finding. The second does not repeat it."""
    editions = {}
    for name, code in EDITIONS.items():
        notebook = run_notebook(Path.cwd(), [f"import pandas as pd\n{READ}", code, "print(staff.age.sum())"])
        correction = {"edition": "Younger staff only", "earlier_figures": "keep"} if editions else {}
        story = zkp.publish_notebook(notebook, out=name, accept_warnings=True, **correction)
        audit = zkp.check_result(story.result, story.id, online=False)
        editions[name] = {"id": story.id, "reading": reading_of(audit)}
        extract_receipts(name)
    return editions


def count_entries(name):
    with party(name), closing(zkp.Project(f"{name} project")) as project:
        return len(project.log())


def delete_unused_files():
    """The plain copies of the editor's setup stay, since the archive compresses them to one."""
    for folder in ("analyst", "analyst project", "tess", "tess project", "draft", "reader"):
        shutil.rmtree(folder)
    for path in [Path("both.signed"), *Path().glob("*.parquet")]:
        path.unlink()


if __name__ == "__main__":
    main(Path(sys.argv[1]))
