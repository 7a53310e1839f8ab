"""Reading a policy: files as people save them, and no rule that is misread silently."""

from __future__ import annotations

import re
from datetime import UTC, datetime
from decimal import Decimal
from pathlib import Path

import pytest

from zkp_nb.verification.auditing import AuditPolicy, PolicyError

CLAIM = '[[claims]]\nname = "Précision"\ntables = ["test"]\nresults.accuracy = { min = 0.9 }\n'


def read(tmp_path: Path, content: str | bytes) -> AuditPolicy:
    (tmp_path / "policy.toml").write_bytes(content.encode() if isinstance(content, str) else content)
    return AuditPolicy.read(tmp_path / "policy.toml")


@pytest.mark.parametrize("encoding", ["utf-8", "utf-8-sig", "utf-16"])
@pytest.mark.parametrize("newline", ["\n", "\r\n", "\r"])
def test_encodings_and_line_ends(tmp_path, encoding, newline):
    policy = read(tmp_path, CLAIM.replace("\n", newline).encode(encoding))
    (claim,) = policy.claims
    assert (policy.name, claim.name, claim.results["accuracy"].min) == (
        "policy.toml",
        "Précision",
        Decimal("0.9"),
    )


@pytest.mark.parametrize(
    ("content", "message"),
    [
        ("", "is empty"),
        (f"```toml\n{CLAIM}```", "Remove the lines with ```"),
        (CLAIM.encode("cp1252"), "Save it as UTF-8"),
        (CLAIM.replace('"test"', "\u201ctest\u201d"), "typographic quotes"),
        (CLAIM.replace("0.9", "90%"), "Write a number like 0.9"),
        (CLAIM.replace("0.9", "nan"), "must be a finite number"),
        (CLAIM.replace("0.9", "1e999999999"), "must be a finite number"),
        (CLAIM.replace("0.9", "true"), "must be a number"),
        (CLAIM.replace("{ min = 0.9 }", "0.9"), "must say how to compare"),
        (CLAIM.replace("{ min = 0.9 }", "{}"), "must say how to compare"),
        (CLAIM.replace("min", "minimum"), "accuracy.minimum is an unknown key. Did you mean min?"),
        (CLAIM.replace("claims", "claim"), "claim is an unknown key. Did you mean claims?"),
        (CLAIM.replace("tables", "table"), "claims #1.table is an unknown key. Did you mean tables?"),
        (CLAIM + 'kind = "confusoin"', "Did you mean confusion?"),
        ('[[claims]]\ntables = "test"', "needs a kind"),
        ("[trust]\nsigners = []", "trust.signers is empty"),
        ('[trust]\nsigners = "ada@example.org"', "is not a public key"),
        ('[trust]\nsources = ["abc123"]', "all its 64"),
        ('[trust]\nsetups = ["dev"]', 'must be "public"'),
        ('[trust]\ntimestamp_authorities = ["C:\\Users\\tsa.pem"]', "in single quotes"),
        ('[trust]\ntimestamp_authorities = ["tsa.pem"]', "tsa.pem, which cannot be read"),
        ('[trust]\ntimestamp_authorities = ["policy.toml"]', "is not an X.509 certificate"),
        ('[allow]\nweak = "false"', "must be true or false"),
        ("[require]\nwitnesses = 1", "more than the number of keys"),
        ("[require]\ntimestamp = true", "needs trust.timestamp_authorities"),
        ("[tables.test]\ncommitted_before = 2026-06-01", "A deadline needs"),
        ("[tables.test]\ncommitted_before = 2026-06-01T12:00:00", "has no time zone"),
        ('[tables.test]\ncommitted_before = "01/06/2026"', "must be a date such as"),
        ("[tables.test]\nall_rows = true", "has all_rows, which needs the tables in from"),
        ('[tables.test]\nfrom = "a"\nunchanged_columns = []', "must be a list of column names"),
        ("[require]\nmax_error = -1", "must be 0, or a positive number"),
        ('[tables.test]\nform = ["patients"]', "Did you mean from?"),
    ],
)
def test_a_fault_is_named(tmp_path, content, message):
    with pytest.raises(PolicyError, match=re.escape(message)):
        read(tmp_path, content)


@pytest.mark.parametrize("written", ["2026-06-01", '"2026-06-01"', "2026-06-01T02:00:00+02:00"])
def test_a_date_is_its_first_instant_in_utc(tmp_path, authority, written):
    trust = f"[trust]\ntimestamp_authorities = '{authority.root}'\n"
    policy = read(tmp_path, f"{trust}[require]\nlogged_before = {written}")
    assert policy.require.logged_before == datetime(2026, 6, 1, tzinfo=UTC)


def test_the_example_in_the_manual_has_only_placeholders_to_fill_in(tmp_path, release, authority):
    manual = (Path(__file__).parents[3] / "docs" / "reference" / "index.md").read_text("utf-8")
    example = re.findall(r"^```toml\n(.*?)^```", manual, re.M | re.S)[0]
    (tmp_path / "tsa-root.pem").write_bytes(authority.root.read_bytes())
    example = re.sub(r"<id of \w+>", "0" * 64, example)
    policy = read(tmp_path, re.sub(r'"ada@[^"]*"', f'"{release.signer}"', example))
    assert [each.kind for each in policy.claims] == ["disjoint-keys", "not-null", "confusion"]
