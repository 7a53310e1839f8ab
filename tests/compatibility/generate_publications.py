"""Writes an author's publications of 0.3.0, with their project and register. Run it once, with the released build:

    python -m tests.compatibility.generate_publications tests/compatibility/publications/0.3.0

All keys, seeds and setups in it were made for this purpose and protect nothing.
"""

import json
import shutil
import sys
from contextlib import closing
from pathlib import Path

import pandas as pd

import zkp_nb as zkp
from tests.compatibility.generate_v8 import archiving_jobs
from tests.compatibility.generate_v9 import extract_receipts
from tests.compatibility.method_pins import reading_of
from tests.methods.marks.authoring import READ, run_notebook
from tests.questions.conftest import asked, reviewed
from tests.questions.tables import staff_table
from tests.register.conftest import member_of, running_node
from zkp_nb.parties.publication.editions import EditionRequest
from zkp_nb.parties.publication.preparing import prepare
from zkp_nb.parties.publication.publishing import publish
from zkp_nb.parties.publication.withdrawing import withdraw_publication
from zkp_nb.parties.questions.answering import publish_answer
from zkp_nb.parties.questions.articles import Article
from zkp_nb.proving.project.publications import draft_setups_folder

PROJECT = Path("author project")
FIRST = [READ, "print(staff[staff['shift'] == 'late'].pay.sum())"]
SECOND = [
    READ,
    "print(staff[staff['shift'] != 'late'].pay.sum())",
    "import zlib\nstaff['score'] = [zlib.crc32(str(pay).encode()) % 100 for pay in staff.pay]",
    f"print(staff[staff.pay > {staff_table().pay.min()}].score.sum())",
]
"""The scores are prepared data. Their filter drops too few rows for an exact count."""


def main(target):
    with archiving_jobs(target):
        with running_node(Path("server").absolute()) as server, member_of(server, "author"):
            server.client.put("/api/v1/register", json={"public": True}).raise_for_status()
            publications = {"withdrawn": write_withdrawn(), **write_story()}
            expected = {"address": server.url}
            for name, published in publications.items():
                published.page.unlink()  # It holds a whole verifier.
                extract_receipts(name)
                audit = zkp.check_result(published.result, published.method.agreement_id, online=False)
                expected[name] = {
                    "id": published.method.agreement_id,
                    "link": published.link,
                    "reading": reading_of(audit),
                }
        Path("expected.json").write_text(json.dumps(expected))


def publish_cells(name, cells, **options):
    return publish(prepare(run_notebook(Path.cwd(), cells)), by="Zoë", out=Path(name), **options)


def write_withdrawn():
    """It makes a setup for drafts, which is too large for the archive."""
    pd.DataFrame({"amount": range(100, 130)}).to_csv("fines.csv", index=False)
    cells = ["import pandas as pd\nprint(pd.read_csv('fines.csv').amount.sum())"]
    published = publish_cells("withdrawn", cells)
    withdraw_publication(published.link, "Bußgelder were wrong", PROJECT)
    shutil.rmtree(draft_setups_folder(PROJECT))
    return published


def write_story():
    """Two editions, an answer, and an open question about the prepared rows."""
    staff_table().to_csv("staff.csv", index=False)
    # The story takes this dataset, and with it the development setup.
    with closing(zkp.Project(PROJECT)) as project:
        project.commit(staff_table(), name="staff")
    first = publish_cells("first", FIRST)
    second = publish_cells("second", SECOND, edition=EditionRequest("The shifts were swapped"))
    article = Article.read(second.result)
    question = asked(article, "days.py", "print(staff[staff['shift'] == 'day'].pay.sum())", "Day shifts")
    answer = publish_answer(reviewed(question.path), Path("answer"))
    (prepared,) = (name for name, source in second.method.sources.items() if source.prepared)
    asked(article, "scores.sql", f'SELECT sum(score) AS total FROM "{prepared}" WHERE score >= 50')
    return {"first": first, "second": second, "answer": answer}


if __name__ == "__main__":
    main(Path(sys.argv[1]))
