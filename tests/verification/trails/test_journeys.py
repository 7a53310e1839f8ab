"""The seal covers each delivered file, and a folder survives git, ZIP files and other operating systems."""

import errno
import json
import os
import shutil
import subprocess
import tempfile
import unicodedata
from pathlib import Path
from zipfile import ZIP_DEFLATED, ZipFile

import numpy as np
import pandas as pd
import polars as pl
import pyarrow as pa
import pyarrow.parquet as pq
import pytest

import zkp_nb as zkp
from tests.stories.results.conftest import party
from tests.verification.trails.conftest import READ, check, first_line, kernel, parts_of, staff
from tests.verification.trails.deliveries_helpers import TRACK
from zkp_nb.formats.documents import sha256_hex
from zkp_nb.formats.trails import TrailManifest
from zkp_nb.notebook import session
from zkp_nb.signing.receiving import receive
from zkp_nb.views.page.trail_files import trail_files

LFS_POINTER = f"version https://git-lfs.github.com/spec/v1\noid sha256:{'4d' * 32}\nsize 19000000\n"


def verdict(path, delivered):
    return "\n".join(check(path, delivered.editor).verdict_lines())


def colleagues_status(file):
    with (
        party("colleague"),
        kernel(TRACK, f"frame = pd.read_parquet({file!r})", "%zkp_track wait") as notebook,
    ):
        zkp.create_key("colleague@example.org")
        return repr(notebook.run("zkp.deliver('onward', frame=frame)"))


@pytest.mark.parametrize(
    "edit",
    [
        lambda table: table.append_column("index", pa.array(range(len(table)))),
        lambda table: table.select(table.column_names[::-1]),
    ],
    ids=["added", "moved"],
)
def test_a_go_between_changes_no_column(delivered, edit):
    pq.write_table(edit(pq.read_table("clean/paid.parquet")), "clean/paid.parquet")
    assert "FAILED. `paid.parquet` is not shown to be `paid`. Somebody has added" in verdict(
        "clean", delivered
    )
    alone = check(
        "clean/trail.html", delivered.editor, table="clean/paid.parquet", opening="clean/paid.opening"
    )
    assert alone.status == "failed"


@pytest.mark.slow("workflows")
def test_a_file_that_was_written_again_is_called_so_and_is_not_replaced(delivered):
    assert "written again" not in verdict("clean", delivered)
    pl.read_parquet("clean/paid.parquet").write_parquet("clean/paid.parquet")
    said = verdict("clean", delivered)
    assert said.startswith("Confirmed.")
    assert "It was written again since its delivery" in said
    with kernel(READ) as notebook, pytest.raises(zkp.ZkpError, match="may be the only copy"):
        notebook.run("zkp.deliver('clean', staff=staff)")


def test_a_trail_confirms_no_guess_about_its_files(delivered):
    manifest, _ = parts_of("clean/trail.html")
    assert manifest.version == 3
    assert sha256_hex(Path("clean/paid.parquet").read_bytes()).encode() not in manifest.canonical()
    for change in ({"version": 2}, {"files": [{"name": "paid", "dataset": manifest.frames[0]}]}):
        with pytest.raises(ValueError, match="if and only if it has version 3"):
            TrailManifest.model_validate_json(json.dumps(manifest.model_dump(mode="json") | change))


@pytest.mark.slow("workflows")
def test_a_name_that_is_hidden_in_one_file_is_sealed(signed):
    staff().assign(team=["quokka", *staff().team[1:]]).to_csv("staff.csv", index=False)
    cells = [
        "second = staff[staff.age < 28][['age', 'pay']].rename(columns={'pay': staff.team.iloc[0]})",
        "first = staff[staff.age >= 28][['age', 'pay']].rename(columns={'pay': 'quokka'})",
        "zkp.deliver('out', first=first, second=second)",
    ]
    with kernel(TRACK, READ, *cells):
        pass
    assert "`second.parquet`: No proof covers the names of its columns `quokka`" in "".join(
        check("out").verdict_lines()
    )
    table = pq.read_table("out/second.parquet")
    pq.write_table(table.rename_columns(["age", "has_cancer"]), "out/second.parquet")
    assert "Somebody has added, renamed or moved a column" in first_line(check("out"))


@pytest.mark.slow("workflows")
def test_the_columns_of_an_array_keep_their_numbers_in_every_part(signed):
    cells = [
        "from sklearn.preprocessing import OneHotEncoder",
        "train, test = staff[staff.age >= 28], staff[staff.age < 28]",
        "encoder = OneHotEncoder()\nX_train = encoder.fit_transform(train[['team']])",
        "X_test = encoder.transform(test[['team']])",
        "zkp.deliver('out', X_train=X_train, X_test=X_test)",
    ]
    with kernel(TRACK, READ, *cells):
        pass
    audit = check("out", signed.editor)
    frames = [audit.trace.records[frame] for frame in audit.chain.last.frames]
    assert audit.status == "confirmed"
    assert [[column.name for column in frame.columns] for frame in frames] == [["x0", "x1", "x2"]] * 2


def test_attachments_are_sealed_and_never_deleted(delivered):
    Path("prepare.py").write_text("print('split')\n")
    Path("clean/README.md").write_text("The split\nof January\n")
    deliver = "zkp.deliver('clean', paid=paid, attach={})".format
    with kernel(TRACK, READ, "paid = staff.dropna()", deliver(["clean/README.md", "prepare.py"])) as notebook:
        Path("prepare.py").write_text("print('corrected')\n")
        assert "and `prepare.py` of your earlier" in repr(
            notebook.run(deliver(["clean/README.md", "prepare.py"]))
        )
        Path("README.md").write_text("Another one")
        shutil.copytree("clean", "edited")
        Path("edited/README.md").write_text("The split of June")
        for code, cause in (
            (deliver([]), r"holds `prepare\.py`"),
            (deliver(["staff.csv"]), "cannot be attached"),
            (deliver(["LICENSE"]), "cannot be read"),
            (deliver("paid"), "takes the paths"),
            (deliver(["README.md", "prepare.py"]).replace("clean", "edited"), "may be the only copy"),
        ):
            with pytest.raises(zkp.ZkpError, match=cause):
                notebook.run(code)
    Path("clean/README.md").write_bytes(b"The split\r\nof January\r\n")
    said = verdict("clean", delivered)
    assert said.startswith("Confirmed.")
    assert "The author has sealed `README.md` and `prepare.py`. That is their word" in said
    assert "FAILED. `README.md` is not the file that the author has sealed." in verdict("edited", delivered)
    Path("clean/prepare.py").unlink()
    assert "lacks `prepare.py`" in verdict("clean", delivered)


@pytest.mark.slow("workflows")
def test_what_git_and_other_systems_leave_behind_changes_nothing(delivered):
    expected = verdict("clean", delivered)
    Path("clean/.gitattributes").write_text("*.parquet -text\n")
    git = ["git", "-c", "user.name=Author", "-c", "user.email=author@example.org"]
    for words in (
        ["init"],
        ["add", "."],
        ["commit", "-m", "Deliver"],
        ["clone", "-c", "core.autocrlf=true", ".", "../clone"],
    ):
        subprocess.run([*git, *words], cwd="clean", check=True, capture_output=True)
    Path("clone/paid.parquet:Zone.Identifier").write_text("[ZoneTransfer]\n")
    Path("clone/__MACOSX").mkdir()
    Path("clone/__MACOSX/._paid.parquet").write_bytes(b"\0\5\x16\7")
    assert verdict("clone", delivered) == expected
    Path("clone/LICENSE").write_text("CC0")
    assert "The verdict does not cover `LICENSE`." in verdict("clone", delivered)
    shutil.copy("clone/paid.parquet", "clone/.git/more.parquet")
    assert "also holds `.git`" in first_line(check("clone", delivered.editor))


@pytest.mark.slow("workflows")
def test_decomposed_names_change_nothing(signed):
    with kernel(TRACK, READ, "paid = staff.dropna()", "zkp.deliver('out', prüfung=paid)") as notebook:
        expected = verdict("out", signed)
        for file in [*Path("out").iterdir()]:
            file.rename(unicodedata.normalize("NFD", str(file)))
        assert verdict("out", signed) == expected
        shutil.copytree("out", "twice")
        shutil.copytree("out", "inbox")
        notebook.run("zkp.deliver('out', prüfung=paid)")
    assert verdict("out", signed) == expected
    assert "is told: Confirmed." in colleagues_status(unicodedata.normalize("NFD", "inbox/prüfung.parquet"))
    shutil.copy("out/prüfung.parquet", "twice")
    assert "FAILED. The folder has two entries with the name `prüfung.parquet`" in verdict("twice", signed)


def zipped(name, prefix="clean/", extra=()):
    with ZipFile(name, "w", ZIP_DEFLATED, compresslevel=1) as archive:
        for file in Path("clean").iterdir():
            archive.write(file, prefix + file.name)
        for member, content in extra:
            archive.writestr(member, content)
    return name


@pytest.mark.slow("workflows")
def test_a_zip_file_is_checked_as_its_folder(delivered):
    Path("clean/setup.bases").unlink()
    expected = verdict("clean", delivered)
    zipped("flat.zip", "")
    of_a_mac = zipped("mac.zip", extra=[("__MACOSX/clean/._paid.parquet", b"\0\5\x16\7")])
    assert verdict(of_a_mac, delivered) == expected
    audit = check("flat.zip", delivered.editor, steps="mac.zip")
    assert audit.status == "confirmed"
    assert tempfile.gettempdir() not in str(audit.to_json())
    assert trail_files([Path("mac.zip")], Path()).path == Path("mac.zip")
    assert "also holds `more.csv`" in verdict(zipped("more.zip", extra=[("clean/more.csv", "1")]), delivered)
    Path("cut.zip").write_bytes(Path("flat.zip").read_bytes()[:-500])
    with pytest.raises(zkp.ZkpError, match="is cut short"):
        check("cut.zip", delivered.editor)


@pytest.mark.slow("workflows", one_in=3)
@pytest.mark.parametrize(
    ("member", "size", "cause"),
    [
        ("clean/../../outside.md", 1, "outside its folder"),
        ("/outside.md", 1, "outside its folder"),
        ("clean/PAID.parquet", 1, "two entries with one name"),
        ("other/paid.parquet", 1, "more than one delivery's folder"),
        ("clean/README.md", 2**27, "unpacks to far more"),
    ],
)
def test_an_unsafe_zip_file_is_not_unpacked(tmp_path, member, size, cause):
    with ZipFile(tmp_path / "sent.zip", "w", ZIP_DEFLATED) as archive:
        for name, content in (("clean/trail.html", b""), ("clean/paid.parquet", b""), (member, bytes(size))):
            archive.writestr(name, content)
    with pytest.raises(zkp.ZkpError, match=cause):
        zkp.check_result(tmp_path / "sent.zip")


@pytest.mark.slow("workflows", one_in=2)
@pytest.mark.parametrize("name", ["trail.html", "paid.parquet"])
def test_the_cause_of_a_damaged_file_is_named(delivered, name):
    file = Path("clean", name)
    whole = file.read_bytes()
    for content, cause in (
        (LFS_POINTER.encode(), "is a pointer of Git LFS"),
        (b"", "is empty"),
        (whole[:300], "is cut short"),
        (whole[:-300], "is cut short"),
        (None, ""),
    ):
        file.unlink() if content is None else file.write_bytes(content)
        try:
            said = verdict("clean", delivered)
        except zkp.ZkpError as error:
            said = str(error)
        assert (f"`{name}` {cause}" if cause else f"lacks `{name}`") in said
        assert "Check it with" not in said


@pytest.mark.slow("workflows")
def test_the_author_learns_that_a_folders_name_would_change_a_column(signed):
    with kernel(READ) as notebook:
        with pytest.raises(zkp.ZkpError, match="Give that folder a name without `=`"):
            notebook.run("zkp.deliver('team=north/out', staff=staff)")
        notebook.run("zkp.deliver('day=2027-01-08', staff=staff)")
    assert not Path("team=north").exists()
    assert verdict("day=2027-01-08", signed).startswith("Confirmed.")


@pytest.mark.slow("workflows", one_in=2)
@pytest.mark.parametrize("how", ["prefixes", "list"])
def test_a_small_file_of_huge_texts_is_not_loaded(delivered, how, monkeypatch):
    monkeypatch.setenv("ZKP_NB_UNPACK_MARGIN_MB", "8")
    table = pq.read_table("clean/paid.parquet")
    texts = pa.array(["x" * 2**19] * len(table))
    column = pa.ListArray.from_arrays(np.arange(len(table) + 1), texts) if how == "list" else texts
    options = {"dictionary_pagesize_limit": 2**30}
    if how == "prefixes":
        options = {
            "use_dictionary": False,
            "column_encoding": {"team": "DELTA_BYTE_ARRAY"},
            "data_page_size": 2**30,
        }
    pq.write_table(table.set_column(0, "team", column), "clean/paid.parquet", compression="zstd", **options)
    assert "It unpacks to far more than a table of 135 cells needs" in verdict("clean", delivered)
    monkeypatch.setenv("ZKP_NB_UNPACK_MARGIN_MB", "30")
    assert "unpacks" not in verdict("clean", delivered)


@pytest.mark.slow("workflows")
def test_long_repeated_texts_are_checked_without_being_expanded(signed, monkeypatch):
    monkeypatch.setenv("ZKP_NB_UNPACK_MARGIN_MB", "1")
    terms = pd.DataFrame({"terms": ["x" * 2**17, "y" * 2**17, None] * 100, "number": range(300)})
    terms.to_parquet("terms.parquet")
    with kernel("%zkp_track on", 'terms = pd.read_parquet("terms.parquet")') as notebook:
        notebook.run("zkp.deliver('out', terms=terms)")
    assert "`terms.parquet` is that frame." in "\n".join(check("out").verdict_lines())

    pool = pa.proxy_memory_pool(default_pool := pa.default_memory_pool())
    table = pq.read_table("out/terms.parquet")
    pq.write_table(table.set_column(0, "terms", pa.array(["z" * 2**17] * 300)), "out/terms.parquet")
    pa.set_memory_pool(pool)
    try:
        assert "At least one value differs" in "\n".join(check("out").verdict_lines())
    finally:
        pa.set_memory_pool(default_pool)
    assert 0 < pool.max_memory() < table.nbytes / 5


def test_a_setup_of_another_size_is_not_copied(delivered, monkeypatch):
    frame = pd.read_parquet("clean/paid.parquet")
    os.truncate("clean/setup.bases", 2**30)
    monkeypatch.setattr(shutil, "copyfile", None)
    with party("colleague"), kernel():
        refusal = receive(session.project(), Path("clean/paid.parquet"), frame)
    assert "the trusted setup in the folder is damaged" in refusal


def test_a_request_with_more_rows_than_it_asks_for_is_not_loaded(signed):
    request = zkp.request_signature(staff(), tables="staff", out="honest.request")
    with ZipFile(request) as honest, ZipFile("long.request", "w") as long:
        for name in honest.namelist():
            longer = pd.concat([staff()] * 3).to_parquet()
            long.writestr(name, longer if name.endswith(".parquet") else honest.read(name))
    with pytest.raises(zkp.ZkpError, match="has 144 rows, which is more than it asks for"):
        zkp.inspect_request("long.request")


def test_a_full_temporary_disk_is_not_blamed_on_the_sender(delivered, monkeypatch):
    def refuse(*_):
        raise OSError(errno.ENOSPC, "No space left on device")

    frame = pd.read_parquet("clean/paid.parquet")
    with party("colleague"), kernel(READ) as notebook, monkeypatch.context() as full:
        full.setattr(Path, "write_bytes", refuse)
        with pytest.raises(zkp.ZkpError, match=r"temporary folder .* No space left"):
            receive(session.project(), Path("clean/paid.parquet"), frame)
        with pytest.raises(zkp.ZkpError, match=r"temporary folder .* No space left"):
            notebook.run("zkp.deliver('onward', staff=staff)")
