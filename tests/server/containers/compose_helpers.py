"""What slow_compose.py shares with other tests."""

import json
import os
import ssl
import sys
from pathlib import Path

import httpx

from tests.server.containers.stack import run, until

ROOT = Path(__file__).parents[3]
NODES = ("zkp-ledger-primary", "zkp-ledger-secondary-1", "zkp-ledger-secondary-2")
POSTGRES = ("postgres-primary", "postgres-standby", "postgres-standby-2")
SECRETS = {
    "DB_PASSWORD": "it's a $ecret: 100% \\ @/",
    "JWT_SECRET": "j" * 40,
    "GRAFANA_ADMIN_PASSWORD": "grafana",
}

PROVE = """
import sys, pandas as pd, zkp_nb as zkp
url, token, name, prover, copies = sys.argv[1:]
zkp.connect(url, token, prover=prover)
people = pd.DataFrame({"age": [12, 30, 45, 17, 71] * int(copies)})
people.zkp.commit(name)
people[people.age >= 18].zkp.prove(zkp.filter("age >= 18")).save("adults.zkp")
assert zkp.verify("adults.zkp")
"""


class Client:
    def __init__(self, stack, folder):
        self.folder, self.authority = folder, folder / "authority.pem"
        self.authority.write_text(stack.execute("setup", "zkp-container", "authority"))
        (port,) = (port for port in stack.services["nginx"]["ports"] if port["published"] == "443")
        self.address = stack.addresses["nginx"], port["target"]
        self.url = "https://{}:{}".format(*self.address)
        roles = ("--role=reader", "--role=submitter", "--role=prover")
        self.token = stack.execute(NODES[0], "zkp-container", "zkp", "token", "alice", *roles).strip()

    def get(self, path):
        """The answer's document, or None while there is none."""
        tls = ssl.create_default_context(cafile=self.authority)
        headers = {"Authorization": f"Bearer {self.token}"}
        answer = httpx.get(self.url + path, headers=headers, verify=tls, trust_env=False, timeout=60)
        return answer.json() if answer.is_success else None

    def size(self):
        return until(lambda: self.get("/api/cluster/status"), "no status")["checkpoint"]["size"]

    def prove(self, name, prover="local", copies=1):
        """Logs a table and a proof. The client keeps its checkpoints, so it would notice a fork."""
        before = self.size()
        variables = {"SSL_CERT_FILE": str(self.authority), "ZKP_NB_DATA": str(self.folder / "data")}
        variables |= {
            "ZKP_NB_CACHE": str(self.folder / "cache"),
            "ZKP_NB_PROJECT": str(self.folder / "project"),
        }
        run(
            sys.executable,
            "-c",
            PROVE,
            self.url,
            self.token,
            name,
            prover,
            copies,
            cwd=self.folder,
            env=os.environ | variables,
        )
        assert self.size() >= before + 2


def servers(stack, state, role=""):
    listed = stack.execute(POSTGRES[0], "patronictl", "-c", "/tmp/etc/patroni.yml", "list", "-f", "json")
    return [each["Member"] for each in json.loads(listed) if each["State"] == state and role in each["Role"]]


def database_states(stack):
    return [stack.execute(name, "zkp-container", "database-state").strip() for name in POSTGRES]
