"""Writes what 0.6.0 adds to trails: a delivery, and a colleague's delivery that continues it.

    python -m tests.compatibility.generate_delivery tests/compatibility/publications/0.6.0

Run it once, with the released build. All keys, seeds and setups in it were made for this purpose and protect nothing.
"""

import json
import sys
from pathlib import Path

import zkp_nb as zkp
from tests.compatibility.generating import archiving_jobs
from tests.stories.results.conftest import party
from tests.verification.trails.conftest import (
    PARTS,
    READ,
    SPLIT,
    STATEMENT,
    STEPS,
    check,
    kernel,
    parts_of,
    staff,
)
from zkp_nb.formats.embedded import with_checksum, without_verifier

PERIOD = "2027-01"
RECEIVE = 'paid = pd.read_parquet("clean/paid.parquet")'
FILES_OF_SPLIT = ", ".join(f"{name}={name}" for name in PARTS)


def main(target):
    with archiving_jobs(target):
        staff().to_csv("staff.csv", index=False)
        keys = {}
        for name in ("editor", "ann", "ben"):
            with party(name):
                keys[name] = zkp.create_key(f"{name}@example.org")
        deliver_clean_data()
        with party("ben"), kernel("%zkp_track on", RECEIVE, *SPLIT) as notebook:
            notebook.run(f"zkp.deliver('split', {FILES_OF_SPLIT}, with_setup=False)")
        for trail in Path().glob("*/trail.html"):
            drop_verifier(trail)
        for number, receipt in enumerate(parts_of("split/trail.html")[1]):
            Path(f"split-{number}.zkp").write_bytes(receipt.to_bytes())
        trails = {name: findings_of(check(name, keys["editor"])) for name in ("clean", "split")}
        Path("expected.json").write_text(json.dumps({"keys": keys, "trails": trails}))
        # The folder `clean` has the same 2.7 MB.
        for path in [Path("staff.signed"), *Path().rglob("*.bases")]:
            if path.parent.name != "clean":
                path.unlink()


def drop_verifier(trail):
    """Removes the browser's verifier, which has 19 MB and is never read by a check, and renews the checksum."""
    html = without_verifier(trail.read_bytes())
    trail.write_bytes(with_checksum(html[: html.rindex(b"<!-- zkp-nb sha256")]))


def findings_of(audit):
    """Returns the JSON of a trail without its sentences, whose wording may change."""
    trail = audit.to_json()["trail"]
    outcomes = {question: answer["outcome"] for question, answer in trail["answers"].items()}
    grades = {table["id"]: table["grade"] for table in trail["tables"]}
    return trail | {"answers": outcomes, "tables": grades}


def deliver_clean_data():
    with party("ann"):
        request = zkp.request_signature(staff(), tables="staff", period=PERIOD)
        with party("editor"):
            reply = zkp.sign_request(request, STATEMENT)
        zkp.adopt_signatures(reply)
        with kernel("%zkp_track on", READ, STEPS[0]) as notebook:
            notebook.run("zkp.deliver('clean', paid=paid)")


if __name__ == "__main__":
    main(Path(sys.argv[1]))
