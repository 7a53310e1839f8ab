"""A project finds its notebooks and data files after a move."""

import json
from pathlib import Path

import pytest

from zkp_nb.proving.project.publications import PublicationRecord, PublishedSource, read_publications


@pytest.fixture(params=["data/staff.csv", "data/*.csv", "data", "data/../data/staff.csv"])
def source(request):
    return request.param


@pytest.fixture
def record(tmp_path, source):
    job = tmp_path / "job"
    (job / "data").mkdir(parents=True)
    for name in "data/staff.csv", "pay.ipynb", "pay.result":
        (job / name).touch()
    record = PublicationRecord(
        reference="abc",
        title="Pay",
        time="2026-05-03",
        notebook=str(job / "pay.ipynb"),
        result=str(job / "pay.result"),
        link="",
        is_draft=True,
        has_fresh_ids=False,
        sources={"staff": PublishedSource(dataset="id", file=str(job / source))},
    )
    record.save(job / ".zkp")
    return record


def assert_found_in(project, folder, source):
    (record,) = read_publications(project)
    assert record.notebook == str(folder / "pay.ipynb")
    assert record.result == str(folder / "pay.result")
    assert Path(record.sources["staff"].file) == (folder / source).resolve()


def test_the_whole_folder_moves(record, source, tmp_path):
    stored = json.loads((tmp_path / "job/.zkp/publications/abc/publication.json").read_text())
    assert stored["notebook"] == "../pay.ipynb"
    archive = (tmp_path / "job").rename(tmp_path / "archive")
    assert_found_in(archive / ".zkp", archive, source)


def test_the_project_moves_alone(record, source, tmp_path):
    project = (tmp_path / "job/.zkp").rename(tmp_path / "project")
    assert_found_in(project, tmp_path / "job", source)


def test_a_released_project_has_absolute_paths(record, source, tmp_path):
    folder = tmp_path / "job/.zkp/publications/abc"
    (folder / "first-folder").unlink()
    (folder / "publication.json").write_text(record.model_dump_json())
    assert read_publications(tmp_path / "job/.zkp") == [record]
    archive = (tmp_path / "job").rename(tmp_path / "archive")
    assert_found_in(archive / ".zkp", archive, source)
