"""Makes every secret of a cluster: passwords, the log's signing key, a private authority and its certificates.

    python deploy/make_secrets.py inventory.yml | ansible-vault encrypt --output secrets.yml

Given the existing secrets on its standard input, with `--renew`, it keeps them and makes new certificates.
"""

from __future__ import annotations

import runpy
import sys
from pathlib import Path

import yaml

# Loaded by path: the machine that runs the playbook need not have zkp_nb installed.
make = runpy.run_path(str(Path(__file__).resolve().parents[1] / "zkp_nb/server/deploy/credentials.py"))[
    "make"
]

if __name__ == "__main__":
    with open(sys.argv[1], encoding="utf-8") as file:
        machines = yaml.safe_load(file)
    before = yaml.safe_load(sys.stdin) if "--renew" in sys.argv[2:] else {}
    yaml.safe_dump(make(machines, before), sys.stdout, default_style="|")
