"""Three people with their own projects, keys and caches share one lineage on the cluster."""

from contextlib import closing, contextmanager
from pathlib import Path

import pytest

import zkp_nb as zkp
from tests.server.deploy.cluster import PATIENCE, until
from tests.stories.results.conftest import party
from tests.verification.trails.conftest import staff
from zkp_nb import cli
from zkp_nb.errors import LedgerError
from zkp_nb.notebook import session
from zkp_nb.server.deploy.local.parts import kill_part
from zkp_nb.verification.openings import Opening

FIRST_DAY = """
history = pd.read_csv("today.csv")
history.to_parquet("history.parquet")
"""
NEXT_DAY = """
history = pd.read_parquet("history.parquet")
today = pd.read_csv("today.csv")
history = pd.concat([history, today], ignore_index=True)
history.to_parquet("history.parquet")
"""
JOIN = """
history = pd.read_parquet("history.parquet")
floors = pd.DataFrame({"team": ["north", "south", "west"], "floor": [1, 2, 3]})
placed = history.merge(floors, on="team")
placed.to_parquet("placed.parquet")
"""
SPLIT = """
from sklearn.model_selection import train_test_split
placed = pd.read_parquet("placed.parquet")
train, test = train_test_split(placed, random_state=0)
train.to_parquet("train.parquet")
test.to_parquet("test.parquet")
"""


def new_key(cluster, name, *options):
    made = cluster.run_on_node("keys", "create", name, "--role=reader", "--role=submitter", *options)
    return next(word for word in made.stdout.split() if word.startswith("zkp_"))


def test_the_first_of_three_people_learns_of_the_thirds_delivery(cluster, tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)
    monkeypatch.setenv("ZKP_NB_SERVER", cluster.url)
    monkeypatch.setenv("SSL_CERT_FILE", str(cluster.authority))
    assert cluster.run_on_node("namespaces", "create", "outsiders").returncode == 0
    keys = {name: new_key(cluster, name) for name in ("ann", "ben", "cleo")}
    keys["sam"] = new_key(cluster, "sam", "--namespace=outsiders")

    @contextmanager
    def person(name):
        with party(name), pytest.MonkeyPatch.context() as patch:
            patch.setenv("ZKP_NB_TOKEN", keys[name])
            patch.setenv("ZKP_NB_CACHE", str(tmp_path / f"{name} cache"))
            yield
            session.close()

    def run(name, code, *options):
        Path("job.py").write_text(f"import pandas as pd\n{code}")
        with person(name):
            assert cli.run(["run", "-q", *options, "job.py"]) == 0

    def deliveries_from(table):
        with person("ann"), closing(zkp.Project.open()) as project:
            project.ledger._http._patience = PATIENCE
            tables = project.descendants(table)
        nearest = [(table.rows, table.made.submitter) for table in tables[:3]]
        assert nearest == [(30, "ann"), (45, "ann"), (45, "ben")]
        return {(table.name, delivery.submitter) for table in tables for delivery in table.deliveries}

    for name in "ann", "ben", "cleo":
        with person(name):
            zkp.create_key(f"{name}@example.org")
    rows = staff().dropna()
    for day, code in enumerate([FIRST_DAY, NEXT_DAY, NEXT_DAY]):
        rows[15 * day : 15 * day + 15].to_csv("today.csv", index=False)
        run("ann", code)
        if day == 0:
            day_one = Opening.read("history.parquet.opening").dataset
    run("ben", JOIN)
    run("cleo", SPLIT, "--deliver", "out")
    assert deliveries_from(day_one) == {("train", "cleo"), ("test", "cleo")}

    before = cluster.primary()
    kill_part(cluster, "primary")
    until(lambda: cluster.primary() not in ("", before), "no standby takes over")
    assert deliveries_from(day_one) == {("train", "cleo"), ("test", "cleo")}

    with person("sam"), closing(zkp.Project.open()) as project:
        for table in day_one, "history":
            with pytest.raises(LedgerError, match="has no table"):
                project.descendants(table)
    with person("ben"), closing(zkp.Project.open()) as project:
        assert project.ancestors("history").table.n_rows == 45
