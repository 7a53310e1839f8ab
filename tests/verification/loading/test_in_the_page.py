"""The page has its own reader of Parquet files, and gives the verdicts of the terminal."""

import random
import re

import duckdb
import pyarrow as pa
import pyarrow.parquet as pq
import pytest

from tests.verification.loading.changed_files_helpers import write_changed_parquet
from tests.verification.loading.conftest import ROWS, VISITS
from tests.verification.loading.parquet_files_helpers import UNUSUAL, WRITERS
from tests.views.page.conftest import page as page
from tests.views.page.conftest import page_file as page_file
from tests.views.page.reader import check

pytestmark = pytest.mark.slow("page")

HONEST_WRITERS = [
    *WRITERS.values(),
    lambda frame, path: frame.to_parquet(path, compression="gzip", use_dictionary=False),
    lambda frame, path: frame.to_parquet(path, compression="zstd", data_page_version="2.0"),
    lambda frame, path: frame.set_axis(ROWS[::-1] ** 2).to_parquet(path, compression=None),
    lambda frame, path: frame.set_index("paid").to_parquet(path),
    lambda frame, path: frame.astype({"bmi": "float32"}).to_parquet(path),
    lambda frame, path: duckdb.from_df(frame).write_parquet(str(path)),
]


def findings_in_page(page, committed, folder, writers):
    """Writes a file with each function. Returns their paths, and what the page's audit says after each name."""
    folder.mkdir()
    committed.receipt.save(folder / "frame.zkp")
    paths = [folder / f"{number}.parquet" for number in range(len(writers))]
    for path, write in zip(paths, writers, strict=True):
        write(path)
        committed.opening.save(f"{path}.opening")
    check(page, folder)
    cells = page.locator("#verdict td").all_text_contents()
    matches = filter(None, (re.search(r"/(\d+\.parquet)\.? (.*)", cell) for cell in cells))
    findings = {match[1]: match[2] for match in matches}
    return [(path, findings[path.name]) for path in paths]


def assert_same_verdict(committed, path, finding):
    comparison = committed.compare(path)
    assert finding.startswith("holds") == (comparison.outcome == "matches"), (path, finding, comparison)
    for note in comparison.notes:
        assert note.replace("`", "") in finding, path
    assert comparison.notes or not finding.startswith("holds") or finding.count(". ") == 0, finding


def test_the_files_of_honest_writers(page, visits, tmp_path):
    writers = [lambda path, write=write: write(VISITS, path) for write in HONEST_WRITERS]
    for path, finding in findings_in_page(page, visits, tmp_path / "sent", writers):
        assert finding.startswith("holds"), (path, finding)
        assert_same_verdict(visits, path, finding)


def test_every_flat_type(page, commit, tmp_path):
    flat = UNUSUAL.drop(columns=["tags", "place"]).assign(ratio=ROWS / 7)
    committed = commit(flat, scales={"ratio": 3})
    writers = [lambda path, name=name: WRITERS[name](flat, path) for name in ("pandas", "polars", "groups")]
    for path, finding in findings_in_page(page, committed, tmp_path / "sent", writers):
        assert finding.startswith("holds"), (path, finding)
        assert_same_verdict(committed, path, finding)


def test_what_it_cannot_read_is_not_checked(page, visits, tmp_path):
    writers = [lambda path: pq.write_table(pa.table(VISITS), path, compression="brotli")]
    ((_, finding),) = findings_in_page(page, visits, tmp_path / "sent", writers)
    assert finding.startswith("Reading it needs the full zkp-nb package.")


def test_changed_files(page, visits, tmp_path):
    writers = [
        lambda path, seed=seed: write_changed_parquet(path, random.Random(seed)) for seed in range(200)
    ]
    findings = findings_in_page(page, visits, tmp_path / "sent", writers)
    checked = [(path, finding) for path, finding in findings if not finding.startswith("Reading it needs")]
    assert len(checked) > 190
    for path, finding in checked:
        assert_same_verdict(visits, path, finding)
