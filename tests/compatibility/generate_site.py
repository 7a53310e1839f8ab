"""Writes an author's signed story of 0.4.0, with its site and all parties' files. Run it once, with the released build:

    python -m tests.compatibility.generate_site tests/compatibility/publications/0.4.0

All keys, seeds and setups in it were made for this purpose and protect nothing.
"""

import json
import sys
from pathlib import Path

import zkp_nb as zkp
from tests.compatibility.generate_v8 import archiving_jobs
from tests.compatibility.generate_v9 import extract_receipts
from tests.compatibility.method_pins import reading_of
from tests.methods.marks.authoring import READ, run_notebook
from tests.parties.conftest import party
from tests.questions.conftest import asked, reviewed
from tests.questions.tables import staff_table
from tests.signing.conftest import without_page
from zkp_nb.parties.questions.answering import publish_answer
from zkp_nb.parties.questions.articles import Article

ADDRESS = "http://127.0.0.1:40400/news"
PASSPHRASE = "made up for a fixture"
FIRST = [READ, "print(staff[staff['shift'] == 'late'].pay.sum())"]
SECOND = [READ, "staff.head()", "# zkp: explore\nstaff.groupby('shift').pay.agg(['count', 'sum'])"]


def main(target):
    with archiving_jobs(target), without_page():
        staff_table().to_csv("staff.csv", index=False)
        with party("editor"):
            editor = zkp.create_key("editor@example.org")
        with party("author"):
            sign_data()
            publications = write_stories()
        expected = {"address": ADDRESS, "editor": editor}
        for name, published in publications.items():
            extract_receipts(name)
            audit = zkp.check_result(published.result, published.id, online=False)
            expected[name] = {"id": published.id, "link": published.link, "reading": reading_of(audit)}
        Path("expected.json").write_text(json.dumps(expected))
        for path in (*Path("host").rglob("*.part"), *Path("host").rglob("*.html")):
            path.unlink()  # Each release writes its own verifier and pages.
        for path in Path().rglob("*.bases"):
            path.unlink()  # The reply has the same 2.7 MB.


def sign_data():
    request = zkp.request_signature(run_notebook(Path.cwd(), FIRST), by="Zoë", organisation="Müller AG")
    zkp.write_backup("backup.age", passphrase=PASSPHRASE)  # A later one would hold the setup once more.
    with party("editor"):
        reply = zkp.sign_request(request, "Mit der Lohnbuchhaltung verglichen")
        Path("editor site").mkdir()
        zkp.write_signer_list("editor site")
    zkp.adopt_signatures(reply)


def write_stories():
    """Two editions of a file, a withdrawn story, and a story with two editions and an answer."""

    def publish(name, cells, **options):
        return zkp.publish_notebook(
            run_notebook(Path.cwd(), cells), out=name, accept_warnings=True, **options
        )

    publications = {"file": publish("file", FIRST)}
    publications["corrected"] = publish("corrected", FIRST, edition="A typo")
    publications["withdrawn"] = publish("withdrawn", FIRST, site="host/news", url=ADDRESS)
    zkp.withdraw_story("withdrawn.result", "Bußgelder were wrong")
    publications["first"] = publish("first", FIRST)
    publications["second"] = publish("second", SECOND, edition="All shifts")
    article = Article.read("second.result")
    question = asked(article, "days.py", "print(staff[staff['shift'] == 'day'].pay.sum())", "Day shifts")
    return publications | {"answer": publish_answer(reviewed(question.path), Path("answer"))}


if __name__ == "__main__":
    main(Path(sys.argv[1]))
