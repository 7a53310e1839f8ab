"""Writes publications/0.4.0/marks.tar.xz, with the release 0.4.0: python generate_marks.py ARCHIVE

It has two signed stories and a report of each. That release ticked all their results, and counted them as signed.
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
    checks = []
    for name in STORIES:
        method = re.findall(r"agreed-[a-z0-9-]+", zkp("author", "prove", f"{name}.ipynb", "--yes")[1])[-1]
        signed = ["--method", method, "--signer", editor]
        zkp("reader", "check", f"{name}.result", *signed, "--report", f"{name}.report.html")
        for file in (f"{name}.result", f"{name}.report.html"):
            for options in ([], signed[:2], signed, [*signed, "--require", "custodian"]):
                code, printed = zkp("reader", "check", file, *options, "--json")
                fields = json.loads(printed)
                checks.append(
                    {
                        "words": [file, *options],
                        "code": code,
                        "verdict": fields["verdict"],
                        "signed": fields.get("signed", {}).get("signed_results"),
                    }
                )
    Path("expected.json").write_text(json.dumps(checks, indent=1))
    with tarfile.open(target, "w:xz") as archive:
        for file in ("expected.json", *dict.fromkeys(check["words"][0] for check in checks)):
            archive.add(file, filter=anonymous)


if __name__ == "__main__":
    archive_path = Path(sys.argv[1]).absolute()
    with TemporaryDirectory() as folder:
        os.chdir(folder)
        main(archive_path)
