"""What test_scripts.py shares with other tests."""

import re
import shutil
import subprocess
import threading
from contextlib import contextmanager
from pathlib import Path

from tests.server.containers.engine import CLIENT, Engine

ROOT = Path(__file__).parents[3]
SECRETS = {"DB_PASSWORD": "p", "JWT_SECRET": "j" * 32, "GRAFANA_ADMIN_PASSWORD": "g"}
AWKWARD = 'it\'s a "$ecret" #1 \\ $$ \\" & ${HOME}\\'

KUBECTL = r"""#!/usr/bin/env bash
call=$*
echo "${call#--namespace zkp-ledger }" >>"$HOME/calls"
case "$*" in
    *"-f -"*) cat >>"$HOME/applied" ;;
    "get --raw /version") echo '"minor": "34"' ;;
    *zkp-ledger-options*go-template*) echo "S3_ENDPOINT eA==" && printf '%s eA==\n' S3_{BUCKET,ACCESS_KEY,SECRET_KEY} ;;
    *"get statefulset/postgres"*replicas*) echo "${SERVERS:-3}" ;;
    *"get statefulset/postgres"*"{.kind}") echo "${DATABASE-present}" ;;
    *database-state) states=(${STATES:-primary}) && echo "${states[${4#postgres-}]}" ;;
    *"zkp-container read-server") [ "$4" != "${STOPPED:-}" ] && echo "${PUBLISHED:-}" ;;
    *"logs job/read-server") echo "${ON_VOLUME:-}" ;;
    "get nodes -o"*) printf '%s\n' $REGIONS ;;
    *"logs job/check-backup") echo "${TRIAL-Restorable: 1 entries on timeline 1.}" ;;
    *"get deployment/zkp-ledger-primary"*replicas*) echo 1 ;;
    *"get deployment/zkp-ledger-secondary"*) echo 5 ;;
    *"get pvc/absent"*) ;;
    *"{.kind}" | *"{.metadata.name}") echo present ;;
    *"job-name=$FAILS "*) echo "Failed:${CODE:-1}" ;;
    *job-name=*) echo Succeeded:0 ;;
esac
"""


class Server:
    """A checkout, and the operator's shell in the folder above it."""

    def __init__(self, folder):
        self.folder, self.checkout = folder, folder / "checkout"
        for name in ("scripts", "config", "k8s"):
            shutil.copytree(ROOT / name, self.checkout / name)
        for name in ("deploy.sh", "docker-compose.production.yml"):
            shutil.copy(ROOT / name, self.checkout)
        self.engine = Engine(folder)
        for name in ("bin", "old backups"):
            (folder / name).mkdir()
        for name, text in {"docker": CLIENT, "kubectl": KUBECTL}.items():
            (folder / "bin" / name).write_text(text)
            (folder / "bin" / name).chmod(0o755)

    def run(self, script, *arguments, text="", streams=None, **variables):
        calls = self.folder / "calls"
        calls.write_text("")
        self.engine.replaced.clear()
        own = {"PATH": f"{self.folder}/bin:/usr/bin:/bin", "HOME": str(self.folder)}
        own["ENGINE_PORT"] = str(self.engine.server_address[1])
        options = {"cwd": self.folder, "env": SECRETS | own | variables, "timeout": 120}
        options |= {"stdout": subprocess.PIPE, "stderr": subprocess.STDOUT} | (streams or {"input": text})
        done = subprocess.run([self.checkout / script, *arguments], text=True, **options)
        self.calls = calls.read_text().splitlines()
        self.output = done.stdout
        return done.returncode

    def deploy(self, *arguments, **variables):
        return self.run("deploy.sh", *arguments, **variables)

    def recover(self, *arguments, **variables):
        return self.run("scripts/disaster-recovery.sh", *arguments, **variables)

    def called(self, pattern):
        return [call for call in self.calls if re.search(pattern, call)]

    def saved(self):
        lines = (self.checkout / ".env").read_text().splitlines()
        return dict(
            line.split("=", 1) for line in lines if not line.startswith(("ZKP_REVISION", "#", *SECRETS))
        )


@contextmanager
def serving(folder):
    server = Server(folder)
    with server.engine:
        threading.Thread(target=server.engine.serve_forever, args=[0.01]).start()
        try:
            yield server
        finally:
            server.engine.shutdown()
