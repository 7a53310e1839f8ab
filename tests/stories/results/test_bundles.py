"""Archives from strangers are unpacked inside one folder and within limits, or refused."""

import json
import stat
from io import BytesIO
from zipfile import ZIP_BZIP2, ZIP_DEFLATED, ZipFile, ZipInfo

import pytest

from zkp_nb.formats import bundles
from zkp_nb.formats.bundles import BundleError, open_bundle


def archive_with(*names, data=b"a,b\n", compression=ZIP_DEFLATED, **manifest):
    with ZipFile(buffer := BytesIO(), "w", compression) as archive:
        archive.writestr("bundle.json", json.dumps({"kind": "result", "version": 1} | manifest))
        for name in ("method.method", "files/t.csv", *names):
            archive.writestr(name, data)
    return buffer.getvalue()


def unpack(data, folder):
    with open_bundle(data, "result") as bundle:
        return {path.name: path.read_bytes() for path in bundle.extract("files", folder).glob("*")}


@pytest.mark.parametrize(
    "name",
    [
        "files/../x",
        "files//x",
        "files/..\\x",
        "files/c:x",
        "files/T.csv",
        "files/t.csv.",
        "files/.x",
        "files/nul",
        "t.csv",
    ],
)
def test_an_unsafe_name_is_refused_before_anything_is_written(name, tmp_path):
    with pytest.raises(BundleError, match="damaged"):
        unpack(archive_with(name), tmp_path / "new")
    assert not (tmp_path / "new").exists()


def test_links_bombs_and_unknown_versions_are_refused(tmp_path, monkeypatch):
    monkeypatch.setattr(bundles, "MAX_UNPACKED_BYTES", 10_000)
    link = ZipInfo("files/link")
    link.external_attr = stat.S_IFLNK << 16
    for reason, data in {
        "link": archive_with(link),
        "compression": archive_with(compression=ZIP_BZIP2),
        "unpacks to": archive_with(data=bytes(10_000)),
        "At version": archive_with(version=4),
        "outside the folder": archive_with(tables=["../*.csv"]),
    }.items():
        with pytest.raises(BundleError, match=reason):
            unpack(data, tmp_path)


def test_a_damaged_byte_gives_an_error_or_changes_no_content(tmp_path):
    data, refused = archive_with(), 0
    assert unpack(data, tmp_path) == {"t.csv": b"a,b\n"}
    for at, byte in enumerate(data):
        try:
            assert {
                *unpack(data[:at] + bytes([byte ^ 255]) + data[at + 1 :], tmp_path / str(at)).values()
            } <= {b"a,b\n"}
        except BundleError:
            refused += 1
    assert refused > len(data) / 3


def test_a_long_list_of_files_is_not_read(tmp_path, monkeypatch):
    monkeypatch.setattr(bundles, "MAX_READ_BYTES", 1000)
    with pytest.raises(BundleError, match="list of files"):
        unpack(archive_with(*(f"files/{number}.csv" for number in range(30))), tmp_path)
