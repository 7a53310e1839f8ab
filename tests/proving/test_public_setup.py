"""`zkp setup public` against a local mirror, and the recognition of the public ceremonies.

The genuine files are too large to keep, so a small one that snarkjs made stands in, with its point on the list.
"""

from __future__ import annotations

import os
import re
import threading
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from pathlib import Path

import pytest
from py_ecc.optimized_bn128 import G1, G2, neg

from tests.proving.bundled_bases import unpack_wheel_with_bases
from tests.stories.results.conftest import DUMMY, SCRIPT
from zkp_nb import _core, agree, create_key, srs
from zkp_nb.cli import run
from zkp_nb.errors import SetupError
from zkp_nb.proving import public_setup
from zkp_nb.proving.public_setup import use_public
from zkp_nb.stories.setups import under_setup
from zkp_nb.verification.public_ceremonies import HERMEZ, POINTS, PSE
from zkp_nb.verification.trust import setup_trust
from zkp_nb.verification.verifiers.reference.ceremony import PERPETUAL
from zkp_nb.verification.verifiers.reference.encodings import decode_key
from zkp_nb.verification.verifiers.reference.group import Bn254

PTAU = Path(__file__).parents[2] / "core" / "engine" / "tests" / "data" / "snarkjs-8.ptau"
GRIDS = 16, [16]
NEEDED = 256 * (64 + 128)

PPOT_0080 = bytes.fromhex(
    "17cc93077f56f654da727c1def86010339c2b4131094547285adb083e48c197b"
    "285b1f14edd7e6632340a37dfae9005ff762edcfecfe1c732a7474c0708bef80"
    "219edfceee1723de674f5b2f6fdb69d9e32dd53b15844956a630d3c7cdaa6ed9"
    "2bad9a374aec49d329ec66e8f530f68509313450580c4c17c6db5ddb9bde7fd0"
)
"""`[tau]2`, as the verifier contracts of Nightfall 4 have it."""


class Mirror(ThreadingHTTPServer):
    """Serves one file. After `budget` bytes of long answers it drops the connections that ask for more."""

    def __init__(self) -> None:
        super().__init__(("127.0.0.1", 0), Handler)
        self.url = f"http://127.0.0.1:{self.server_port}/files"
        self.content, self.ranges, self.budget, self.sent = PTAU.read_bytes(), True, 10**9, 0

    def handle_error(self, *_: object) -> None:
        """A client hangs up once it has what it needs."""


class Handler(BaseHTTPRequestHandler):
    server: Mirror

    def do_GET(self) -> None:
        mirror, body = self.server, self.server.content
        if self.path != "/files/ppot_0080_08.ptau":
            self.send_error(404)
            return
        self.send_response(206 if mirror.ranges else 200)
        if mirror.ranges:
            first, last = map(int, re.findall(r"\d+", self.headers["Range"]))
            self.send_header("Content-Range", f"bytes {first}-{last}/{len(body)}")
            body = body[first : last + 1]
        self.send_header("Content-Length", str(len(body)))
        self.end_headers()
        if len(body) > 100:
            body = body[: max(mirror.budget - mirror.sent, 0)]
            mirror.sent += len(body)
        self.wfile.write(body)

    def log_message(self, *_: object) -> None:
        pass


@pytest.fixture
def mirror():
    with Mirror() as server:
        threading.Thread(target=server.serve_forever, args=(0.05,), daemon=True).start()
        yield server
        server.shutdown()


@pytest.fixture(autouse=True)
def small(tmp_path, monkeypatch, mirror):
    """A cache of the test's own, grids that 256 powers fill, and no way to the real mirror."""
    monkeypatch.chdir(tmp_path)
    monkeypatch.setenv("ZKP_NB_CACHE", str(tmp_path / "cache"))
    for name in ("ZKP_NB_PTAU_MIRROR", "ZKP_NB_SETUP", "ZKP_NB_PROJECT"):
        monkeypatch.delenv(name, raising=False)
    monkeypatch.setattr(public_setup, "grids_for", lambda _: GRIDS)
    monkeypatch.setattr(public_setup, "MIRROR", mirror.url)
    monkeypatch.setattr(public_setup, "BUNDLED_BASES", tmp_path / "site/zkp_nb/proving/public.bases")


@pytest.fixture
def key(tmp_path, monkeypatch) -> bytes:
    """The key that the file must give; its ceremony counts as public during the test."""
    made = _core.Ceremony.read_ptau(PTAU, *GRIDS).install(tmp_path / "expected").verification_key
    assert setup_trust(made).origin == "strangers"
    monkeypatch.setitem(POINTS, decode_key(made).ceremony[16:48], PSE)
    return made


@pytest.mark.parametrize(("name", "published"), [(PSE, PPOT_0080), (HERMEZ, PERPETUAL)])
def test_the_built_in_points_have_the_secrets_of_the_published_ones(name, published):
    group = Bn254()
    (point,) = (group.decode(each) for each, whose in POINTS.items() if whose == name)
    assert group.product_is_one([(point, G2), (neg(G1), group.decode_g2(published))])


def test_only_the_needed_ranges_are_downloaded_and_only_once(mirror, key, capsys):
    assert run(["setup", "public"]) == 0
    assert f"Recognised and checked: {PSE}." in capsys.readouterr().out
    assert mirror.sent == NEEDED < len(mirror.content) / 2
    assert srs.chosen() == srs.srs_id_of(key)
    assert setup_trust(key).origin == "ptau"
    assert not [*srs.cache_folder().glob("download*")]
    srs.choose(None)
    mirror.content = b""
    assert use_public().srs_id == srs.chosen() == srs.srs_id_of(key)


@pytest.mark.parametrize("source", ["file", "folder", "url", "variable", "no ranges"])
def test_every_source_gives_the_same_id(mirror, key, tmp_path, monkeypatch, source):
    (tmp_path / "ppot_0080_08.ptau").write_bytes(mirror.content)
    mirror.ranges = source != "no ranges"
    if source == "variable":
        monkeypatch.setenv("ZKP_NB_PTAU_MIRROR", str(tmp_path))
        mirror.content = b""
    given = {"file": PTAU, "folder": tmp_path, "url": f"{mirror.url}/ppot_0080_08.ptau"}.get(source)
    assert use_public(source=given).srs_id == srs.srs_id_of(key)


@pytest.mark.parametrize("cut", [5_000, 256 * 64, 30_001])
def test_a_broken_download_is_resumed(mirror, key, cut):
    mirror.budget = cut
    with pytest.raises(SetupError, match="again to resume"):
        use_public()
    assert srs.chosen() is None
    mirror.budget = 10**9
    assert use_public().srs_id == srs.srs_id_of(key)
    assert mirror.sent == NEEDED


def test_a_home_made_file_is_refused_before_it_is_downloaded(mirror, capsys):
    with pytest.raises(SetupError, match="not from a public ceremony"):
        use_public()
    assert (mirror.sent, srs.chosen()) == (0, None)
    assert run(["ceremony", "show", str(PTAU)]) == 0
    assert capsys.readouterr().out.startswith("Not recognised")


@pytest.mark.parametrize("swap", [True, False])
def test_other_powers_behind_the_genuine_point_are_discarded(mirror, key, swap):
    genuine, forged, at = mirror.content, bytearray(mirror.content), 80 + 64 * 100
    # Another point of the curve, which only a pairing tells from the right one; or no point at all.
    forged[at : at + 64] = genuine[at + 64 : at + 128] if swap else bytes(range(64))
    mirror.content = bytes(forged)
    with pytest.raises(SetupError, match="damaged or forged"):
        use_public()
    assert srs.chosen() is None
    mirror.content = genuine
    assert use_public().srs_id == srs.srs_id_of(key)


def test_a_wrong_source_is_explained(mirror, key, tmp_path, monkeypatch):
    (tmp_path / "short.ptau").write_bytes(mirror.content[:40_000])
    (tmp_path / "page.ptau").write_text("<html>Access denied</html>")
    for source, message in (
        (f"{mirror.url}/elsewhere", "status 404"),
        (tmp_path / "missing.ptau", "cannot be read"),
        (tmp_path / "short.ptau", "is incomplete"),
        (tmp_path / "page.ptau", "not a powers-of-tau file"),
    ):
        with pytest.raises(SetupError, match=message):
            use_public(source=source)
    monkeypatch.setattr(public_setup, "grids_for", lambda _: (1024, [64]))
    with pytest.raises(SetupError, match=r"has 256 powers, .* needs 65,536\. .* _16\.ptau"):
        use_public(source=PTAU)


def test_a_saved_file_is_recognised_also_after_a_contribution(key, tmp_path, capsys):
    assert run(["setup", "public", "--save", "public.powers"]) == 0
    assert run(["setup", "public", "--save", "public.powers"]) == 1
    assert run(["ceremony", "use", "public.powers"]) == 0
    assert srs.chosen() == srs.srs_id_of(key)
    assert run(["ceremony", "contribute", "public.powers", "--name", "Ada"]) == 0
    assert run(["ceremony", "use", "public.powers"]) == 0
    assert setup_trust(srs.known_key(srs.chosen())).origin == "ptau"
    assert use_public().srs_id == srs.srs_id_of(key)
    capsys.readouterr()
    assert run(["ceremony", "show", "public.powers"]) == 0
    assert f"Recognised: it continues {PSE}" in capsys.readouterr().out


def test_the_genuine_hermez_file(mirror):
    path = os.environ.get("ZKP_NB_TEST_PTAU") or pytest.skip("set ZKP_NB_TEST_PTAU to a genuine file")
    mirror.content = Path(path).read_bytes()
    made = use_public()
    assert made.ceremony == HERMEZ
    assert setup_trust(srs.known_key(made.srs_id), "both").origin == "ptau"


def test_an_agreement_carries_the_public_setup_without_choosing_it(key, tmp_path, monkeypatch):
    monkeypatch.setenv("ZKP_NB_SIGNING_KEY", "custodian.key")
    (tmp_path / "total.py").write_text(SCRIPT)
    (tmp_path / "payroll.csv").write_text(DUMMY)
    agreement = agree("total.py", by="Union", custodians=create_key("hr"), setup="public", check=False)
    assert (agreement.method.setup.is_public, agreement.method.setup.contributors) == (True, ())
    with under_setup(agreement.path, agreement.method, None):
        assert srs.chosen() == srs.srs_id_of(key)
    assert srs.chosen() is None


def test_an_installed_setup_of_another_ceremony_needs_no_download(key, mirror, monkeypatch):
    monkeypatch.setitem(POINTS, decode_key(key).ceremony[16:48], HERMEZ)
    installed = public_setup.install_public(1, PTAU, None, None)
    monkeypatch.setattr(public_setup, "MIRROR", "no such folder")
    assert public_setup.usable_public(1, None) == installed.srs_id
    assert use_public(1) == installed


def test_a_second_host_is_tried_and_then_the_way_without_internet_is_named(key, mirror, monkeypatch):
    closed = f"{mirror.url}/closed"
    monkeypatch.setattr(public_setup, "MIRROR", closed)
    monkeypatch.setattr(public_setup, "_SECOND_HOSTS", {closed: mirror.url + "/ppot_0080_{power:02}.ptau"})
    mirror.budget = 0
    with pytest.raises(
        SetupError, match=r"status 404.*connection failed.*without internet.*--rows 9 --from FILE"
    ):
        use_public(9)
    mirror.budget = 10**9
    assert use_public(9).srs_id == srs.srs_id_of(key)


@pytest.fixture
def bundled(key, mirror, tmp_path) -> Path:
    """The bases of a wheel that was made from the mirror, which then closes."""
    file = unpack_wheel_with_bases(mirror.url, tmp_path / "site")
    mirror.content = b""
    return file


def test_the_bases_of_a_wheel_need_no_download_if_the_tables_fit(bundled, key):
    assert public_setup.bytes_to_download(srs.MAX_SMALL_ROWS) == 0
    assert public_setup.bytes_to_download(srs.MAX_SMALL_ROWS + 1) > 0
    assert public_setup.usable_public(srs.MAX_SMALL_ROWS, None) == srs.srs_id_of(key)
    assert srs.chosen() is None


@pytest.mark.slow("workflows", one_in=3)
@pytest.mark.parametrize("change", ["another point", "the key", "truncated", "empty", "a stranger's"])
def test_altered_bases_are_refused(bundled, change):
    genuine = bundled.read_bytes()
    if change == "a stranger's":
        _core.Bases.generate(*GRIDS, GRIDS[0], "Mallory").write(bundled)
    else:
        altered = {
            "another point": genuine[:-64] + genuine[-32:] + genuine[-64:-32],
            "the key": genuine[:100] + bytes([genuine[100] ^ 1]) + genuine[101:],
            "truncated": genuine[:-32],
            "empty": b"",
        }
        bundled.write_bytes(altered[change])
    with pytest.raises(SetupError, match="damaged or forged"):
        public_setup.usable_public(1, None)
    assert not [*srs.setups_folder().glob("*/vk")]


def test_no_wheel_gets_the_bases_of_a_home_made_ceremony(mirror, tmp_path):
    with pytest.raises(SetupError, match="not from a public ceremony"):
        unpack_wheel_with_bases(mirror.url, tmp_path / "site")
