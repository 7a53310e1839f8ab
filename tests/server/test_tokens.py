"""`zkp token` issues JWTs that a node accepts."""

import pytest
from joserfc import jwt
from joserfc.jwk import OctKey

from zkp_nb.cli import run
from zkp_nb.server.auth import Authenticator
from zkp_nb.server.settings import Settings

SECRET = "s" * 32


@pytest.fixture(autouse=True)
def secret(monkeypatch):
    monkeypatch.setenv("JWT_SECRET", SECRET)


def test_a_node_accepts_the_token(capsys, tmp_path):
    config = tmp_path / "node.toml"
    config.write_text('[server]\nnamespace = "lab"\n[security]\njwt_issuer = "us"\n')
    assert run(["token", "alice", "--role=reader", "--role=prover", f"--config={config}"]) == 0
    header, settings = f"Bearer {capsys.readouterr().out}", Settings.load(config)
    caller = Authenticator(settings.security, settings.secrets, None, "lab").caller(header)
    assert caller.roles == {"reader", "prover"}


def test_namespace_and_lifetime(capsys):
    assert run(["token", "alice", "--role=admin", "--namespace=risk", "--lifetime=90m"]) == 0
    claims = jwt.decode(capsys.readouterr().out.strip(), OctKey.import_key(SECRET)).claims
    assert (claims["roles"], claims["exp"] - claims["iat"]) == ({"risk": ["admin"]}, 5400)


@pytest.mark.parametrize(
    ("arguments", "variables", "message"),
    [
        ([" "], {}, "must not be empty"),
        (["a", "--role=root"], {}, "not one of reader"),
        (["a", "--lifetime=10"], {}, "a number and a unit"),
        (["a", "--namespace=Risk"], {}, "lowercase"),
        (["a"], {"JWT_SECRET": ""}, "JWT_SECRET is missing"),
        (["a"], {"ZKP_LEDGER_SECURITY__JWT_ALGORITHMS": '["ES256"]'}, "does not list HS256"),
    ],
)
def test_no_useless_token_is_issued(capsys, monkeypatch, arguments, variables, message):
    for name, value in variables.items():
        monkeypatch.setenv(name, value)
    assert run(["token", "--role=reader", *arguments]) != 0
    printed = capsys.readouterr()
    assert printed.out == ""
    assert message in printed.err
