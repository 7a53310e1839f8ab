"""A write that waits for PostgreSQL goes on when that is back, without the help of another request."""

import time
from concurrent.futures import ThreadPoolExecutor
from contextlib import ExitStack

import pytest

from zkp_nb.server.cluster.mark import SCHEMA
from zkp_nb.server.cluster.postgres import PostgresDatabase, open_pool
from zkp_nb.server.settings import Settings


@pytest.fixture
def settings(member):
    return Settings(**member("node-0", database={"connection_timeout_seconds": 25}))


def as_superuser(postgres, statement):
    postgres.run("psql", "-d", "postgres", "-c", statement)


def end_sessions(postgres, name):
    as_superuser(
        postgres, f"SELECT pg_terminate_backend(pid, 10000) FROM pg_stat_activity WHERE datname = '{name}'"
    )


def write(database):
    with database.writing() as connection:
        return connection.execute("UPDATE published SET size = size + 1").rowcount


@pytest.mark.slow("server")
def test_a_write_outlasts_a_long_failover(postgres, settings):
    name = settings.database.name
    with open_pool(settings) as pool, ThreadPoolExecutor(1) as threads:
        database = PostgresDatabase(pool, SCHEMA)
        as_superuser(postgres, f"ALTER DATABASE {name} ALLOW_CONNECTIONS false")
        end_sessions(postgres, name)
        waiting = threads.submit(write, database)
        time.sleep(9)  # longer than the pool tries by itself
        assert not waiting.done()
        as_superuser(postgres, f"ALTER DATABASE {name} ALLOW_CONNECTIONS true")
        assert waiting.result() == 1


def test_a_write_does_not_pause_at_each_broken_connection(postgres, settings):
    with open_pool(settings) as pool:
        database = PostgresDatabase(pool, SCHEMA)
        with ExitStack() as busy:
            for _ in range(settings.database.max_connections):
                busy.enter_context(pool.connection())
        end_sessions(postgres, settings.database.name)
        assert write(database) == 1
