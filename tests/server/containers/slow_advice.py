"""An operator follows only what deploy.sh prints, on the stack from its images. `.ci/jobs/containers` runs this.

The tests build on each other. The operator keeps the first receipt, and never gets a newer one.
"""

import os
import re
import shutil
import subprocess
import threading
import time
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

import pytest

from tests.server.containers.compose_helpers import POSTGRES, ROOT, SECRETS, Client, database_states, servers
from tests.server.containers.stack import Stack, until
from tests.server.containers.stack_engine import CLIENT, StackEngine

SURVIVOR = "postgres-standby"
RECEIPT = "old.zkp"

pytestmark = pytest.mark.timeout(1800)


class Operator:
    """A checkout on a server, and a shell in it."""

    def __init__(self, folder, stack, engine):
        self.stack = stack
        self.checkout = folder / "checkout"
        self.backups = self.checkout / "backups"
        for name in ("config", "scripts"):
            shutil.copytree(ROOT / name, self.checkout / name)
        for name in ("deploy.sh", "docker-compose.production.yml"):
            shutil.copy(ROOT / name, self.checkout)
        (folder / "docker").write_text(CLIENT)
        (folder / "docker").chmod(0o755)
        self.variables = SECRETS | {
            "PATH": f"{folder}:/usr/bin:/bin",
            "HOME": str(folder),
            "ENGINE_PORT": str(engine.server_address[1]),
        }
        stack.resolve(
            [self.checkout / "docker-compose.production.yml"], SECRETS | {"PATH": os.environ["PATH"]}
        )
        self.variables["ZKP_PUBLIC_NAME"] = stack.addresses["nginx"]

    def shell(self, command, code=0):
        """Returns what the command printed."""
        streams = {"stdin": subprocess.DEVNULL, "stdout": subprocess.PIPE, "stderr": subprocess.STDOUT}
        done = subprocess.run(
            ["bash", "-ec", command], cwd=self.checkout, env=self.variables, text=True, **streams
        )
        print(f"$ {command}\n{done.stdout}")
        assert done.returncode == code
        return done.stdout

    def follow(self, printed, code=0):
        """Runs the commands that a message sets off on lines of their own, and returns what they printed."""
        commands = re.findall(r"^  (\./deploy\.sh .*)", printed, re.MULTILINE)
        assert commands
        return self.shell("\n".join(commands).replace("RECEIPT", RECEIPT), code)


@pytest.fixture(scope="module")
def stack(tmp_path_factory):
    stack = Stack(Path(os.environ["ZKP_NB_IMAGES"]), tmp_path_factory.mktemp("stack"))
    yield stack
    stack.close()


@pytest.fixture(scope="module")
def operator(stack, tmp_path_factory):
    folder = tmp_path_factory.mktemp("server")
    with StackEngine(folder, stack) as engine:
        threading.Thread(target=engine.serve_forever, args=[0.01]).start()
        try:
            yield Operator(folder, stack, engine)
        finally:
            engine.shutdown()


@pytest.fixture(scope="module")
def client(stack, operator, tmp_path_factory):
    client = Client(stack, tmp_path_factory.mktemp("client"))
    client.prove("first")
    shutil.copy(client.folder / "adults.zkp", operator.checkout / "config" / RECEIPT)
    return client


def ask_database(stack, server, query):
    password = (stack.volume("secrets-postgres") / "postgres_password").read_text()
    psql = ("env", f"PGPASSWORD={password}", "psql", "-At", "--host=localhost", "--username=postgres")
    return stack.execute(server, *psql, "--dbname=zkp_ledger", f"--command={query}").strip()


def wait_for_standbys(stack, size):
    until(lambda: len(servers(stack, "streaming")) == 2, "the standbys do not follow")
    for server in POSTGRES:
        until(
            lambda server=server: ask_database(stack, server, "SELECT size FROM published") == str(size),
            f"{server} lags",
        )


def wait_for_backups(stack, size):
    trial = stack.command(
        POSTGRES[0], "zkp-container", "check-backup", "--restore-from=/opt/zkp-ledger/backups"
    )
    until(
        lambda: f"Restorable: {size} entries" in subprocess.run(trial, capture_output=True, text=True).stdout,
        "the backups lag",
    )


def lose_all_but(stack, survivor):
    """The server crashes, and loses etcd's volumes and those of two database servers."""
    stack.kill(*stack.processes)
    for name in {"etcd-1", "etcd-2", "etcd-3", *POSTGRES} - {survivor}:
        shutil.rmtree(stack.volume(name))


def lose_all_but_a_server_with_more(operator, client, name):
    """Returns the entries of the backups, and the checkpoint that only the survivor has."""
    stack = operator.stack
    backed_up = client.size()
    wait_for_standbys(stack, backed_up)
    wait_for_backups(stack, backed_up)
    earlier = operator.checkout / name
    # A scheduled verification may delete its scratch folder meanwhile.
    operator.shell(f"mkdir {earlier} && tar -cC backups --exclude='.verifying-*' . | tar -xpC {earlier}")
    client.prove(name)
    newest = checkpoint(client)
    wait_for_standbys(stack, newest["size"])
    lose_all_but(stack, SURVIVOR)
    shutil.rmtree(operator.backups)
    earlier.rename(operator.backups)
    return backed_up, newest


def checkpoint(client):
    status = until(lambda: client.get("/api/cluster/status"), "no status")
    return {name: status["checkpoint"][name] for name in ("size", "root")}


def resume_and_go_on(operator, client, printed, newest, name):
    """The client has seen the newest checkpoint, so it would refuse a log that does not continue it."""
    assert "ACCEPTS NO ENTRY yet" in printed
    operator.follow(printed)
    assert checkpoint(client) == newest
    client.prove(name)
    wait_for_standbys(operator.stack, client.size())


def test_a_first_start_that_is_killed_during_initdb_begins_again(stack, operator):
    patroni = stack.volume(POSTGRES[0]) / "patroni"
    with ThreadPoolExecutor(1) as thread:
        first_start = thread.submit(operator.shell, "./deploy.sh", code=1)
        while not (patroni / "data/global/pg_control").exists():  # initdb has begun its bootstrap.
            assert not first_start.done()
            time.sleep(0.005)
        stack.kill(POSTGRES[0])
        first_start.result()
    assert (patroni / "data/PG_VERSION").exists()
    assert (patroni / "permit").exists()

    assert "The ledger runs at" in operator.shell("./deploy.sh")
    assert not (patroni / "permit").exists()
    assert len(list(patroni.glob("data.unfinished-*"))) == 1
    assert sorted(database_states(stack)) == ["primary", "standby", "standby"]


def test_a_server_with_more_than_the_backups_is_promoted(stack, operator, client):
    backed_up, newest = lose_all_but_a_server_with_more(operator, client, "only-on-the-server")
    printed = operator.shell("./deploy.sh", code=1)
    assert "pg_ctl promote" not in printed
    assert database_states(stack) == ["copy", "standby", "copy"]
    printed = operator.follow(printed, code=1)
    assert f"has {backed_up} entries, but {newest['size']} were signed" in printed
    printed = operator.follow(printed)
    resume_and_go_on(operator, client, printed, newest, "after-the-promotion")
    assert servers(stack, "running", "Leader") == [SURVIVOR]


def test_backups_with_more_than_the_server_are_restored(stack, operator, client):
    lagging = POSTGRES[2]
    lagging_size = client.size()
    stack.stop(lagging)
    client.prove("only-in-the-backups")
    newest = checkpoint(client)
    wait_for_backups(stack, newest["size"])
    lose_all_but(stack, lagging)

    printed = operator.shell("./deploy.sh", code=1)
    printed = operator.follow(printed)
    assert f"{lagging} has published {lagging_size} entries" in printed
    assert "pg_ctl promote" not in printed
    resume_and_go_on(operator, client, printed, newest, "after-the-restore")


def test_the_manuals_copy_of_a_servers_wal_completes_the_backups(stack, operator, client):
    _, newest = lose_all_but_a_server_with_more(operator, client, "only-in-the-wal")
    manual = (ROOT / "docs/deployment.md").read_text()
    (commands,) = re.findall(r"```sh\n([^`]*--wal-from pg_wal\n)```", manual)
    printed = operator.shell(commands.replace("sudo ", ""))
    resume_and_go_on(operator, client, printed, newest, "after-the-wal")
