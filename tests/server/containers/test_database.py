"""The order in which a database container starts its processes."""

import os
import shlex
import subprocess
import sys
from pathlib import Path
from unittest.mock import patch

import psycopg
import pytest
import yaml

from tests.server.containers.manifests_helpers import COMPOSE, SECRETS, container_of
from zkp_nb.server.backups.archiving import write_script
from zkp_nb.server.deploy.containers import database
from zkp_nb.server.deploy.containers.__main__ import run

pytestmark = [
    pytest.mark.skipif(sys.platform != "linux", reason="the containers run on Linux"),
    pytest.mark.slow("server"),
]


def test_patroni_starts_only_when_its_archive_script_exists(tmp_path):
    environment = COMPOSE["postgres-primary"]["environment"]
    variables = {name: value for name, value in environment.items() if value and "$" not in value}
    container = container_of(tmp_path, "compose", "postgres", variables | SECRETS)
    patroni, scheduler, _ = database.start(container).commands
    config = Path(scheduler[scheduler.index("--pgbackrest-config") + 1])
    parameters = yaml.safe_load(Path(patroni[-1]).read_text())["postgresql"]["parameters"]
    script = Path(shlex.split(parameters["archive_command"])[1])

    data = database.data_folder(database.configure(container))
    data.mkdir()
    (data / "PG_VERSION").touch()  # An empty server would wait for etcd.
    command = [*patroni[:-1], "--version", patroni[-1]]
    path = f"{Path(sys.executable).parent}:{os.environ['PATH']}"
    with subprocess.Popen(command, env={"PATH": path}, stdout=subprocess.PIPE) as process:
        try:
            with pytest.raises(subprocess.TimeoutExpired):
                process.wait(5)
            write_script(config, [])
            assert script.exists()
            printed, _ = process.communicate(timeout=120)
        finally:
            process.kill()
    assert printed.startswith(b"patroni ")


@pytest.mark.parametrize(("databases", "state"), [(["1"], "new"), (["1", "4", "5", "16385"], "stopped")])
def test_only_a_folder_without_the_ledgers_database_keeps_the_permit(tmp_path, capsys, databases, state):
    """A restore may put the ledger's database beside a permit."""
    variables = {"ZKP_PLATFORM": "compose", "ZKP_MEMBER": "postgres-primary"}
    container = container_of(tmp_path, "compose", "postgres", variables | SECRETS)
    configuration = database.configure(container)
    data, permit = database.data_folder(configuration), Path(configuration["database_permit"])
    for name in databases:
        (data / "base" / name).mkdir(parents=True)
    (data / "PG_VERSION").touch()
    permit.touch()
    database._take_permit(container, configuration)
    assert permit.exists() == (state == "new")
    with patch(
        "psycopg.connect", side_effect=psycopg.OperationalError
    ):  # The container's name is unknown here.
        assert run(container, ["database-state"]) == 0
    assert capsys.readouterr().out == f"{state}\n"
