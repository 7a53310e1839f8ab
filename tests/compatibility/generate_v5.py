"""Writes the fixtures of format version 5. Run it once, with the released build:

    python -m tests.compatibility.generate_v5 tests/compatibility/v5

All keys and seeds in it were made for this purpose and protect nothing.
"""

from __future__ import annotations

import json
import os
import shutil
import sys
import tempfile
from contextlib import closing
from pathlib import Path

from deltalake import write_deltalake
from IPython.core.interactiveshell import InteractiveShell
from traitlets.config import Config

from tests.compatibility import fixtures, generate, generate_partitions, generate_v4
from tests.compatibility.generate_partition_facts import write_facts
from zkp_nb.notebook import session
from zkp_nb.proving import claims as zkp
from zkp_nb.proving.project import Project
from zkp_nb.server.backup import backup
from zkp_nb.table.streams import Stream
from zkp_nb.verification.verdict import read_receipt

VISITS = """
import numpy as np, pandas as pd, zkp_nb as zkp
from sklearn.ensemble import RandomForestClassifier
from sklearn.linear_model import LogisticRegression, Ridge
from sklearn.model_selection import train_test_split
draw = np.random.default_rng(0)
visits = pd.DataFrame({"age": draw.normal(0, 1, 48), "stays": draw.integers(0, 4, 48)})
days = visits.age + draw.normal(0, 1, 48)
visits = visits.assign(days=days, ill=(days > 0).astype(int), ward=np.digitize(days, [-0.5, 0.5]))
visits.zkp.commit()
"""
MODELS = {
    "ridge": ("Ridge(alpha=2.5)", "days"),
    "logistic": ("LogisticRegression()", "ill"),
    "softmax": ("LogisticRegression()", "ward"),
    "forest": ("RandomForestClassifier(3, max_depth=2, random_state=0)", "ill"),
}


def main(target: Path) -> None:
    generate_v4.main(target)
    write_encrypted(target)
    with tempfile.TemporaryDirectory() as temporary:
        work, receipts = Path(temporary), Path(temporary, "receipts")
        os.environ |= {"ZKP_NB_CACHE": str(fixtures.unpack_setup(work)), "ZKP_NB_DATA": str(work / "data")}
        for variant in ("plain", "nullable"):
            generate.write_variant(variant, receipts / variant, work / variant)
        generate_partitions.main(receipts / "partitions")
        generate_partitions.write_exchanges(receipts / "partitions")
        write_facts(receipts / "partitions")
        (target / "opening").mkdir()
        for path in [*receipts.glob("partitions/facts-trial.*")]:
            shutil.move(path, target / "opening")
        write_source(target / "source", work)
        write_floats(receipts / "floats", work / "floats")
        write_models(receipts / "models", work / "models")
        for path in [*receipts.glob("*/*.zkp")]:
            if read_receipt(path.read_bytes()).version < 5:  # The fixtures of earlier versions cover it.
                path.unlink()
        write_receipts(receipts, target)


def write_receipts(folder: Path, target: Path) -> None:
    """An archive of the folder, and a manifest of the receipts in it."""
    fixtures.write_archive(folder, target / "receipts.tar.xz")
    files = fixtures.archived(target / "receipts.tar.xz")
    names = sorted(name for name in files if name.endswith(".zkp"))
    pins = (f"{json.dumps(name)}: {json.dumps(fixtures.pinned(files[name]))}" for name in names)
    (target / "manifest.json").write_text("{\n" + ",\n".join(pins) + "\n}\n")


def write_encrypted(target: Path) -> None:
    """An encrypted snapshot of the stored server folder."""
    with tempfile.TemporaryDirectory() as temporary:
        stored = fixtures.unpack(fixtures.archived(target / "stored.tar.xz"), Path(temporary))
        backup(stored / "server", stored / "snapshot", fixtures.PASSPHRASE)
        fixtures.write_archive(stored / "snapshot", target / "encrypted.tar.xz")


def write_source(folder: Path, work: Path) -> None:
    """The record of a version of a Delta table."""
    folder.mkdir()
    write_deltalake(work / "sales", fixtures.sales())
    with closing(Project(work / "sources")) as project:
        project.commit(Stream(work / "sales", partition_rows=2)).receipt.save(folder / "delta")


def write_floats(folder: Path, project_folder: Path) -> None:
    """Sums and means of a column of plain floats."""
    folder.mkdir()
    with closing(Project(project_folder)) as project:
        project.commit(fixtures.trips(), "trips")
        for name, claim in {"sum": zkp.sum("hours"), "mean": zkp.mean("hours")}.items():
            project.prove(fixtures.trips(), [claim]).save(folder / name)


def write_models(folder: Path, project_folder: Path) -> None:
    """The split, the training, the predictions and the metrics of some hidden models."""
    cells = [VISITS, "train, test = train_test_split(visits, random_state=1)"]
    for name, (model, label) in MODELS.items():
        cells.append(f"{name} = {model}.fit(train[['age', 'stays']], train.{label})")
        cells.append(f"zkp.evaluate({name}, test, {label!r}, quiet=True).save({str(folder)!r});")
    run_notebook(cells, project_folder)


def run_notebook(cells: list[str], project_folder: Path) -> None:
    os.environ["ZKP_NB_PROJECT"] = str(project_folder)
    shell = InteractiveShell.instance(config=Config({"HistoryManager": {"enabled": False}}))
    for cell in ("%load_ext zkp_nb", *cells):
        shell.run_cell(cell, store_history=True).raise_error()
    session.close()


if __name__ == "__main__":
    main(Path(sys.argv[1]))
