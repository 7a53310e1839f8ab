"""A result compresses its method and receipts, and every program still unpacks the same from it."""

import random
import struct
import zlib
from io import BytesIO
from zipfile import ZIP_DEFLATED, ZipFile, ZipInfo

import pytest

from zkp_nb.formats.bundles import MANIFEST, METHOD, Manifest, open_bundle, write_bundle

TEXT = random.Random(1).randbytes(2000).hex().encode()


def deflate(content, level=6):
    return zlib.compress(content, level, -zlib.MAX_WBITS)


def is_accepted(stream, content=TEXT, name="files/a.csv.zkp", version=2):
    """Packs a result whose first member is this stream, and claims to be this content."""
    with ZipFile(packed := BytesIO(), "w") as archive:
        archive.writestr(ZipInfo(name), stream)
        archive.writestr(ZipInfo(METHOD), "")
        archive.writestr(ZipInfo(MANIFEST), Manifest(kind="result", version=version).canonical())
        directory = archive.start_dir
    data = bytearray(packed.getvalue())
    for method_field in (8, directory + 10):
        struct.pack_into("<H", data, method_field, ZIP_DEFLATED)
        struct.pack_into("<3L", data, method_field + 6, zlib.crc32(content), len(stream), len(content))
    with open_bundle(bytes(data)) as bundle:
        return bundle.holds_only_members()


def test_only_one_exact_stream_is_accepted():
    assert is_accepted(deflate(TEXT))
    assert not is_accepted(deflate(TEXT) + b"more")
    assert not is_accepted(deflate(TEXT + b"more"))
    assert not is_accepted(deflate(TEXT)[:-1])
    assert not is_accepted(b"\xff" * 2000)
    assert not is_accepted(deflate(b"PK\3\4", 0), b"PK\3\4")
    assert not is_accepted(deflate(TEXT * 50), TEXT * 50)
    assert not is_accepted(deflate(TEXT), name="files/a.csv")
    assert not is_accepted(deflate(TEXT), version=1)


@pytest.mark.parametrize(
    ("receipt", "is_smaller"), [(TEXT, True), (TEXT * 50, False)], ids=["usual", "repetitive"]
)
def test_a_written_result_is_always_accepted(tmp_path, receipt, is_smaller):
    path = tmp_path / "a.result"
    write_bundle(path, "result", {METHOD: b"", "files/a.csv.zkp": receipt})
    assert (path.stat().st_size < len(receipt)) == is_smaller
    with open_bundle(path) as bundle:
        assert bundle.holds_only_members()
        assert bundle.read("files/a.csv.zkp", len(receipt)) == receipt
