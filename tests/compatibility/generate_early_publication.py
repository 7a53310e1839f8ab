"""Writes an author's project, publication and register of 0.2.0. Run it once, in a built checkout of commit 0700bffa:

    PYTHONPATH=. python -P PATH/generate_early_publication.py PATH/publications/0.2.0

All keys, seeds and setups in it were made for this purpose and protect nothing.
"""

import json
import sys
from contextlib import closing
from pathlib import Path

import pandas as pd

import zkp_nb as zkp
from tests.compatibility.generate_v8 import archiving_jobs
from tests.methods.marks.authoring import READ, run_notebook
from tests.parties.conftest import party
from tests.register.conftest import member_of, running_node
from zkp_nb.parties.publication.preparing import prepare
from zkp_nb.parties.publication.publishing import publish


def main(target):
    with archiving_jobs(target), running_node(Path("server").absolute()) as server:
        server.client.put("/api/v1/register", json={"public": True}).raise_for_status()
        notebook = run_notebook(Path.cwd(), [READ, "print(staff.pay.sum())"])
        with party("author"), closing(zkp.Project("author project")) as project:
            dataset = project.commit(pd.read_csv("staff.csv"), name="staff")
            dataset.receipt.save("staff")
        with member_of(server, "author"):
            published = publish(prepare(notebook), by="Zoë")
        published.page.unlink()  # It holds a whole verifier.
        expected = {"address": server.url, "link": published.link, "dataset": dataset.id}
        Path("expected.json").write_text(json.dumps(expected))


if __name__ == "__main__":
    main(Path(sys.argv[1]))
