"""Writes publications/0.4.0/marks.tar.xz, with the release 0.4.0: python generate_marks.py ARCHIVE

It has two signed stories and a draft, each with a report. That release highlighted a typed sentence as a figure, and
counted all results as signed.
"""

import json
import os
import re
import subprocess
import sys
import tarfile
from pathlib import Path
from tempfile import TemporaryDirectory

import nbformat

READ = "import pandas as pd\nstaff = pd.read_csv('staff.csv')"
STORIES = {
    "mixed": [
        "print(staff.pay.sum())",
        "print('All is well.' if len(staff) > 0 else '-')",
        "staff.pay.sum() * 3",
    ],
    "typed": ["print(staff.pay.sum() + 500)", "staff.pay.clip(upper=120).sum()"],
}


def zkp(party, *words):
    """Runs a command as one party, and returns its exit code and its output."""
    folders = {
        f"ZKP_NB_{part}": str(Path(f"{party}.{part}").absolute()) for part in ("DATA", "CACHE", "PROJECT")
    }
    done = subprocess.run(
        [sys.executable, "-m", "zkp_nb", *words], env=os.environ | folders, capture_output=True, text=True
    )
    return done.returncode, done.stdout


def write_notebook(name):
    cells = [nbformat.v4.new_code_cell(cell) for cell in (READ, *STORIES[name])]
    nbformat.write(nbformat.v4.new_notebook(cells=cells), f"{name}.ipynb")


def checks_of(notebook, name, signer, *options):
    """Publishes a story and writes its report. Yields how each check of the two ends."""
    printed = zkp("author", "prove", f"{notebook}.ipynb", "--yes", "--out", f"{name}.result", *options)[1]
    method = ["--method", re.findall(r"agreed-[a-z0-9-]+", printed)[-1]]
    choices = [method]
    if signer:
        choices += [[*method, "--signer", signer], [*method, "--signer", signer, "--require", "custodian"]]
    zkp("reader", "check", f"{name}.result", *choices[-1], "--report", f"{name}.report.html")
    for file in (f"{name}.result", f"{name}.report.html"):
        for words in choices:
            code, printed = zkp("reader", "check", file, *words, "--json")
            fields = json.loads(printed)
            signed = fields.get("signed", {}).get("signed_results")
            yield {"words": [file, *words], "code": code, "verdict": fields["verdict"], "signed": signed}


def anonymous(member):
    member.uid = member.gid = 0
    member.uname = member.gname = ""
    return member


def main(target):
    Path("staff.csv").write_text("pay\n" + "".join(f"{pay}\n" for pay in range(100, 130)))
    for name in STORIES:
        write_notebook(name)
    zkp("author", "key", "create", "author@example.org")
    editor = re.search(r"editor@example\.org\+\S+", zkp("editor", "key", "create", "editor@example.org")[1])[
        0
    ]
    zkp("author", "prove", "mixed.ipynb", "--ask-signer", "--yes")
    zkp("editor", "sign", "mixed.request", "--statement", "Compared with the payroll", "--yes")
    zkp("author", "adopt", "mixed.signed")
    checks = [check for name in STORIES for check in checks_of(name, name, editor)]
    # Under a signer's setup only the result file is confirmed, so a report passes only for an unsigned story.
    checks += checks_of("mixed", "draft", "", "--fresh-id", "--setup", "draft")
    Path("expected.json").write_text(json.dumps(checks, indent=1))
    with tarfile.open(target, "w:xz") as archive:
        for file in ("expected.json", *dict.fromkeys(check["words"][0] for check in checks)):
            archive.add(file, filter=anonymous)


if __name__ == "__main__":
    archive_path = Path(sys.argv[1]).absolute()
    with TemporaryDirectory() as folder:
        os.chdir(folder)
        main(archive_path)
