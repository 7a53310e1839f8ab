"""An author delivers a split as one folder, and a reader checks every file of it."""

import base64
import datetime
import re
import shutil
from pathlib import Path
from unittest.mock import patch

import duckdb
import pandas as pd
import polars as pl
import pyarrow.parquet as pq
import pytest

import zkp_nb as zkp
from tests.stories.results.conftest import party
from tests.verification.trails.conftest import (
    PARTS,
    READ,
    check,
    first_line,
    kernel,
    parts_of,
    staff,
    write_trail,
)
from tests.verification.trails.deliveries_helpers import TRACK, steps_of
from zkp_nb.cli import run
from zkp_nb.formats.embedded import embedded_receipts
from zkp_nb.ledger.keys import own_signer
from zkp_nb.notebook import session
from zkp_nb.verification.openings import Opening


def failure_of(audit):
    assert audit.status == "failed"
    return " ".join(finding.detail for finding in audit.failures)


def contents(folder):
    return {path.name: path.read_bytes() for path in Path(folder).iterdir()}


def test_a_reader_confirms_the_folder_as_the_author_was_told(delivered):
    names = {f"{name}.{suffix}" for name in PARTS for suffix in ("parquet", "opening")}
    assert contents("out").keys() == names | {"trail.html", "setup.bases"}
    audit = check("out", delivered.editor)
    assert first_line(audit).startswith("Confirmed. The 4 frames came from `staff` (48 rows) by")
    assert first_line(audit).endswith("The 4 files hold those frames.")
    assert f"A reader who trusts the signer is told: {first_line(audit)}" in delivered.shown
    assert "with seed 0" in delivered.shown, "a plan's constants are shown in its words"
    files = audit.to_json()["trail"]["files"]
    assert [(file["name"], file["checked"]) for file in files] == [
        (f"{name}.parquet", True) for name in PARTS
    ]


@pytest.mark.slow("workflows")
def test_a_reader_needs_no_setup_and_may_check_the_trail_alone(delivered):
    Path("out/setup.bases").unlink()
    assert check("out", delivered.editor).status == "confirmed"
    assert first_line(check("out/trail.html", delivered.editor)).endswith("No data file was checked.")
    one = check("out/trail.html", delivered.editor, table="out/y_test.parquet", opening="out/y_test.opening")
    assert "`y_test.parquet` is `y_test`. No file was checked for `X_train`" in first_line(one)


def test_reordered_labels_are_refused(delivered):
    pd.read_parquet("out/y_train.parquet").sort_values("pay").to_parquet("out/y_train.parquet", index=False)
    assert "`y_train.parquet` is not shown to be" in failure_of(check("out", delivered.editor))


def test_files_that_are_exchanged_with_their_openings_are_refused(delivered):
    for suffix in (".parquet", ".opening"):
        train, test = Path(f"out/X_train{suffix}"), Path(f"out/X_test{suffix}")
        exchanged = test.read_bytes(), train.read_bytes()
        train.write_bytes(exchanged[0])
        test.write_bytes(exchanged[1])
    assert "opening is that of another table" in failure_of(check("out", delivered.editor))
    alone = check(
        "out/trail.html", delivered.editor, table="out/X_test.parquet", opening="out/X_test.opening"
    )
    assert "opening is that of another table" in failure_of(alone)


def test_the_seal_covers_which_frame_each_file_is(delivered):
    manifest, _ = parts_of("out/trail.html")
    first, second, *others = manifest.files
    swapped = first.model_copy(update={"name": second.name}), second.model_copy(update={"name": first.name})
    assert manifest.is_sealed()
    assert not manifest.model_copy(update={"files": (*swapped, *others)}).is_sealed()


@pytest.mark.slow("workflows", one_in=2)
@pytest.mark.parametrize("name", ["X_test.parquet", "X_test.opening"])
def test_a_missing_file_is_named(delivered, name):
    Path("out", name).unlink()
    assert f"lacks `{name}`" in failure_of(check("out", delivered.editor))


@pytest.mark.parametrize(
    "name",
    [
        "X_valid.parquet",
        "X_train.csv",
        "labels.npy",
        "more/part.parquet",
        "setup.bases/train.parquet",
        "Thumbs.db/train.parquet",
        ".ipynb_checkpoints/train.parquet",
    ],
)
def test_an_added_file_is_not_confirmed(delivered, name):
    Path("out/setup.bases").unlink()
    Path("out", name).parent.mkdir(exist_ok=True)
    shutil.copy("out/X_train.parquet", Path("out", name))
    audit = check("out", delivered.editor)
    assert audit.status == "unconfirmed"
    assert f"also holds `{name.partition('/')[0]}`" in first_line(audit)


def test_a_covering_note_and_the_files_of_a_system_do_no_harm(delivered):
    Path("out/README.md").write_text("The split of January")
    Path("out/.DS_Store").write_bytes(b"\0")
    Path("out/.ipynb_checkpoints").mkdir()
    shutil.copy("out/README.md", "out/.ipynb_checkpoints/README-checkpoint.md")
    audit = check("out", delivered.editor)
    assert audit.status == "confirmed"
    assert "does not cover `README.md`" in "\n".join(audit.verdict_lines())


def test_only_an_earlier_delivery_is_replaced(delivered):
    Path("out/README.md").write_text("mine")
    Path("data").mkdir()
    Path("data/trail.html").write_text("mine")
    with kernel(TRACK, READ, "paid = staff.dropna()") as notebook:
        for folder, cause in (
            ("data", "holds `trail.html`"),
            ("staff.csv", "is a file"),
            (".", "of its own"),
        ):
            with pytest.raises(zkp.ZkpError, match=cause):
                notebook.run(f"zkp.deliver({folder!r}, paid=paid)")
        notebook.run('zkp.deliver("out", paid=paid, with_setup=False)')
    assert contents("data") == {"trail.html": b"mine"}
    assert contents("out").keys() == {"README.md", "paid.parquet", "paid.opening", "trail.html"}
    assert first_line(check("out", delivered.editor)).endswith("`paid.parquet` is that frame.")


def test_a_failure_leaves_the_earlier_delivery_whole(delivered):
    before = contents("out")
    with kernel(
        TRACK, READ, "paid = staff.dropna()", "rates = pd.DataFrame({'rate': range(12)})"
    ) as notebook:
        for arguments, cause in (
            ("", "1 to 100 frames"),
            ("**{'../paid': paid}", "cannot be the name"),
            ("paid=paid, Paid=paid", "cannot be the name"),
            ("paid='staff.csv'", "is no frame"),
            ("paid=paid, number=3", "`number` cannot be delivered"),
            ("paid=paid, rates=rates", "different trusted setups"),
        ):
            with pytest.raises(zkp.ZkpError, match=cause):
                notebook.run(f"zkp.deliver('out', {arguments})")
        full_disk = patch("zkp_nb.util.swapping.write_atomically", side_effect=OSError(28, "No space left"))
        with full_disk, pytest.raises(zkp.ZkpError, match="No space left"):
            notebook.run("zkp.deliver('out', paid=paid)")
    assert contents("out") == before


@pytest.mark.slow("workflows")
def test_the_author_is_told_the_readers_doubt_and_its_remedy(signed):
    with kernel(TRACK, READ, "some = staff.sample(20)") as notebook:
        shown = repr(notebook.run("zkp.deliver('weak', some=some)"))
        assert first_line(check("weak", signed.editor)) in shown
        assert re.search("Not confirmed.*is weak.*random_state", shown, re.DOTALL)
        notebook.run("some = staff.sample(20, random_state=1)")
        assert "is told: Confirmed." in repr(notebook.run("zkp.deliver('weak', some=some)"))


def test_a_trail_under_another_suffix_is_checked(signed):
    shutil.copy("older.html", "older.trail")
    assert check("older.trail", signed.editor).status == "confirmed"


@pytest.mark.slow("workflows")
@pytest.mark.parametrize("library", ["pandas", "polars"])
def test_every_kind_of_column_loads_as_it_was(library, tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)
    frame = pd.DataFrame(
        {
            "large": pd.array([2**60 + 1, None, 3], "Int64"),
            "kind": pd.Categorical(["a", None, "b"], ["a", "b", "unused"]),
            "day": [datetime.date(2024, 1, day) for day in (1, 2, 3)],
            "at": pd.to_datetime(["2024-01-01 10:00"] * 3, utc=True),
            "share": [0.1, None, 1 / 3],
            "flag": [True, False, True],
        },
        index=[7, 3, 5],
    )
    with party("author"), kernel() as notebook:
        notebook.shell.user_ns["frame"] = frame if library == "pandas" else pl.from_pandas(frame)
        notebook.run("zkp.deliver('out', frame=frame, share=frame['share'])")
    loaded = pd.read_parquet("out/frame.parquet")
    assert loaded.large.tolist() == [2**60 + 1, pd.NA, 3]
    assert loaded.index.tolist() == [0, 1, 2]
    assert pl.read_parquet("out/frame.parquet")["kind"].to_list() == ["a", None, "b"]
    assert duckdb.sql("from 'out/frame.parquet'").columns == [*frame.columns]
    assert all(file["checked"] for file in check("out").to_json()["trail"]["files"])


def test_nothing_of_dropped_rows_and_columns_is_in_a_delivery(signed):
    planted = ("quokka-team", "numbat-note", "7654321", "wombat-attribute")
    people = staff().assign(note=planted[1])
    people.loc[0, ["team", "age", "pay"]] = planted[0], 17, int(planted[2])
    people.to_csv("people.csv", index=False)
    cells = [
        'people = pd.read_csv("people.csv", dtype={"team": "category"})',
        f"people.attrs['origin'] = {planted[3]!r}",
        "adults = people[people.age >= 18]",
        'train = adults.drop(columns="note")',
    ]
    with kernel(TRACK, *cells, "zkp.deliver('private', train=train)") as notebook:
        seeds = [session.opening(notebook.shell.user_ns[name]).seed for name in ("people", "adults")]
    decoded = [
        *contents("private").values(),
        repr(pq.read_table("private/train.parquet").to_pydict()).encode(),
    ]
    decoded += [content for _, content in embedded_receipts("private/trail.html")]
    decoded.append(repr(pq.read_metadata("private/train.parquet").to_dict()).encode())
    decoded.append(repr(pq.read_schema("private/train.parquet").metadata).encode())
    whole = b"".join(decoded)
    assert Opening.read("private/train.opening").seed.encode() in whole
    for secret in (*planted, *seeds):
        assert secret.encode() not in whole
    for seed in map(bytes.fromhex, seeds):
        assert seed not in whole
        assert base64.b64encode(seed) not in whole


def test_another_frame_with_the_values_of_an_expression_stays_private(signed):
    cells = [
        "quokka = staff[staff.age > 29.5]",
        "zkp.deliver('first', adults=staff[staff.age >= 30])",
        "staff[staff.age > 29].zkp.save_trail('alone.html')",
        "zkp.deliver('again', adults=staff[staff.age >= 30])",
    ]
    with kernel(TRACK, READ, *cells):
        pass
    for path, condition in (("first", "age >= 30"), ("alone.html", "age > 29"), ("again", "age >= 30")):
        audit = check(path, signed.editor)
        steps = "\n".join(audit.lines())
        assert audit.status == "confirmed"
        assert condition in steps
        assert "quokka" not in steps
        assert "29.5" not in steps


@pytest.mark.slow("workflows")
@pytest.mark.parametrize("tracking", [TRACK, "pass"])
def test_an_expression_in_a_loop_has_its_own_steps(signed, tracking):
    twin = "quokka = staff[staff.age > 29.5]\nquokka.zkp.prove()"
    loop = """for limit in (30, 40):
    if limit == 30:
        zkp.deliver('constant', adults=staff[staff.age >= 30])
    zkp.deliver(f'from{limit}', adults=staff[staff.age >= 40])"""
    with kernel(tracking, READ, twin, loop):
        pass
    assert "age >= 30" in steps_of("constant", signed)
    assert check("constant", signed.editor).status == "confirmed"
    for folder in ("constant", "from30", "from40"):
        assert "quokka" not in steps_of(folder, signed)
        assert "29.5" not in steps_of(folder, signed)


@pytest.mark.slow("workflows", one_in=2)
@pytest.mark.parametrize("head", ["for part in [staff]:", "for limit in [40]:"])
def test_a_loops_variable_is_not_taken_for_an_earlier_one(signed, head):
    earlier = "part = staff[staff.age > 29.5]\nlimit = 39.5"
    with kernel(TRACK, READ, earlier, "%zkp_track wait") as notebook:
        with pytest.raises(zkp.ZkpError, match="Assign it to a variable"):
            notebook.run(f"{head}\n    zkp.deliver('out', adults=part[part.age >= limit])")
        assert not Path("out").exists()


@pytest.mark.slow("workflows", one_in=2)
@pytest.mark.parametrize("limit", [30, 40], ids=["equal rows", "some of its rows"])
def test_a_frame_inside_a_function_gets_no_other_cells_trail(signed, limit):
    send = f"def send():\n    zkp.deliver('out', adults=staff[staff.age >= {limit}])"
    with kernel(TRACK, READ, "quokka = staff[staff.age > 29.5]", "%zkp_track wait", send) as notebook:
        with pytest.raises(zkp.ZkpError, match="Assign it to a variable"):
            notebook.run("send()")
        assert not Path("out").exists()
        notebook.run(f"adults = staff[staff.age >= {limit}]\nzkp.deliver('out', adults=adults)")
    assert "29.5" not in steps_of("out", signed)


@pytest.mark.slow("workflows")
def test_a_frame_that_a_function_has_proven_keeps_its_trail(signed):
    send = (
        "def send():\n    adults = staff[staff.age >= 30]\n"
        "    adults.zkp.prove(zkp.filter('age >= 30'), parents=staff)\n    zkp.deliver('out', adults=adults)"
    )
    with kernel(READ, send, "send()"):
        pass
    assert "age >= 30" in steps_of("out", signed)


def test_a_trail_that_is_cut_short_is_called_so(signed):
    whole = Path("older.html").read_bytes()
    Path("cut.html").write_bytes(whole[: whole.rindex(b' data-receipt="') + 200])
    with pytest.raises(zkp.ZkpError, match="is cut short"):
        check("cut.html", signed.editor)


def test_repeated_receipts_are_verified_once(signed):
    manifest, receipts = parts_of("older.html")
    assert len(check(write_trail(manifest, receipts * 200), signed.editor).trace.receipts) == len(receipts)


def test_an_audit_of_a_trail_leads_to_its_check(delivered, capsys):
    with party("reader"):
        assert zkp.audit("older.html").unconfirmed[0].command == "zkp check FILE --signer KEY|DOMAIN"
        with pytest.raises(zkp.ZkpError, match="is a delivery"):
            zkp.audit("out")
        assert run(["verify", "older.html"]) == 1
    assert "is a trail. Its signatures count in `zkp check" in capsys.readouterr().out


@pytest.mark.slow("workflows")
def test_a_frame_that_is_read_back_with_its_index_counts_as_a_step(signed):
    cell = """older = staff[staff.age >= 30].reset_index(drop=True)
older.to_csv('stage.csv')
again = pd.read_csv('stage.csv')"""
    with kernel(TRACK, READ, cell, "%zkp_track wait"):
        states = {version.name: version.state for version in session.tracking.versions()}
    assert states == {"staff": "committed", "older": "proven", "again": "proven"}


@pytest.mark.slow("workflows")
def test_a_colleague_without_a_key_gets_one_with_their_first_delivery(delivered):
    cells = 'paid = pd.read_parquet("clean/paid.parquet")', "young = paid[paid.age < 40]"
    with party("newcomer"), kernel("%zkp_track on", *cells) as notebook:
        notebook.run("zkp.deliver('young', young=young, with_setup=False)")
        key = str(own_signer().key)
    assert key.startswith("author+")
    assert check("young", delivered.editor, authors=[delivered.author, key]).verdict == "confirmed"
