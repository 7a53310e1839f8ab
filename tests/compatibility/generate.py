"""Writes the fixtures of a format version with the build that is installed. Run it once, with the released build:

    python tests/compatibility/generate.py tests/compatibility/v1

Receipts that are in the folder's `receipts/` already are pinned as well. Fixtures of a release are never made again.
All keys, seeds and trapdoors in them were made for this purpose and protect nothing.
"""

from __future__ import annotations

import json
import os
import shutil
import sys
import tempfile
from contextlib import closing
from pathlib import Path
from typing import Any

import httpx

sys.path.append(str(Path(__file__).parents[2]))  # Last, so that it never hides the released build.

from tests.compatibility import fixtures
from tests.compatibility.examples import EXAMPLES
from tests.server.conftest import bearer, token
from tests.two_steps import in_two_steps
from zkp_nb import _core, srs
from zkp_nb.circuits.kinds import MODULE_OF
from zkp_nb.cli.benchmark.cases import CASES, numbers
from zkp_nb.proving import ceremony
from zkp_nb.proving import claims as zkp
from zkp_nb.proving.project import Project
from zkp_nb.server.backup import backup

LARGE_ROWS = 70_000
"""More than 2^16, from where on limbs have 16 bits."""

CEREMONY_LANES = 64
"""A sixteenth of the smallest ceremony that `zkp ceremony begin` makes, which takes 6 MB."""


def main(target: Path) -> None:
    if (target / "manifest.json").exists():
        sys.exit(f"{target} has fixtures already. Name a new folder for a new format version.")
    target.mkdir(exist_ok=True)
    with tempfile.TemporaryDirectory() as temporary:
        work = Path(temporary)
        stored, variants, large = (work / name for name in ("stored", "variants", "large"))
        os.environ.pop("ZKP_NB_SETUP", None)
        os.environ |= {"ZKP_NB_CACHE": str(work / "cache"), "ZKP_NB_DATA": str(work / "data")}
        for variant in ("nullable", "narrow"):
            write_variant(variant, variants / variant, work / "projects" / variant)
        write_large(large / "large", work / "projects/large")
        os.environ["ZKP_NB_DATA"] = str(stored / "data")
        expected = {"project": write_project(stored), "server": write_server(stored)}
        # The rest of a development setup is derived from its trapdoor.
        (stored / "cache/dev-srs").mkdir(parents=True)
        for name in ("trapdoor", "vk"):
            shutil.copy2(work / "cache/dev-srs" / name, stored / "cache/dev-srs")
        expected["ceremony"] = write_ceremony(stored)
        (stored / "expected.json").write_text(json.dumps(expected, indent=1))
        for folder in (stored, variants, large):
            fixtures.write_archive(folder, target / f"{folder.name}.tar.xz")
    write_manifest(target)


def write_variant(variant: str, folder: Path, projects: Path) -> None:
    """A receipt of each example in one variant."""
    folder.mkdir(parents=True)
    for name, example in EXAMPLES.items():
        frames = example.frames(variant)
        # A project gives a frame the types of an equal one that it knows, so each example gets its own.
        with closing(Project(projects / name)) as project:
            parents = [] if frames.parent is None else [frames.parent]
            parents = [project.commit(each, "parent", widths=frames.widths(each)) for each in parents]
            for frame in (*frames.others, frames.child):
                project.commit(frame, widths=frames.widths(frame))
            project.prove(frames.child, frames.claims, parents=parents).save(folder / f"{name}.zkp")


def write_large(folder: Path, projects: Path) -> None:
    """A receipt of each case of `zkp bench`: large tables have another depth, wider limbs and other constraints."""
    folder.mkdir(parents=True)
    frame = numbers(LARGE_ROWS)
    for name, make in CASES.items():
        case, file = make(frame), name.replace(":", "-")
        with closing(Project(projects / file)) as project:
            parent = project.commit(frame if case.parent is None else case.parent, "parent")
            for other in case.others:
                project.commit(other)
            project.prove(case.child, case.claims, parents=[parent]).save(folder / f"{file}.zkp")


def write_project(stored: Path) -> dict[str, Any]:
    """A project with proven, asserted and multi-step entries, and an opening with its receipt."""
    loans = fixtures.loans()
    with closing(Project(stored / "project")) as project:
        dataset = project.commit(loans, "loans", scales={"score": 4})
        mean = project.prove(loans, [zkp.mean("age", "amount", "score")])
        mean.save(stored / "loans.zkp")
        project.opening(loans).save(stored / "loans.opening")
        adults = loans[(loans.age >= 18).fillna(False)]
        claim = in_two_steps(zkp.filter("age >= 18"), zkp.derive(months="age * 12"))
        steps = project.prove(adults.assign(months=adults.age * 12), [claim], name="adults", parents=loans)
        asserted = project.prove(
            loans.assign(ratio=loans.ratio**0.3), name="damped", parents=loans, code="loans.ratio ** 0.3"
        )
        assert steps.file.steps
        assert asserted.status == "asserted"
        return {
            "ledger_key": project.ledger.key,
            "loans": dataset.id,
            "mean": mean.index,
            "steps": steps.index,
            "asserted": asserted.index,
            "history": [each.index for each in project.history(loans)],
            "statuses": [line.status for line in reversed(project.log())],
            "entries": [each.entry.model_dump(mode="json") for each in project.ledger.entries()],
        }


def write_server(stored: Path) -> dict[str, Any]:
    """A node's folder with entries, jobs, a valid and a revoked API key; its backup; and a client's project."""
    with fixtures.server(stored / "server") as url, httpx.Client(base_url=f"{url}/api/v1") as client:
        client.headers.update(bearer(token()))
        roles = ["reader", "submitter", "prover", "auditor", "admin"]
        valid, revoked = (
            client.post("keys", json={"label": label, "roles": roles}).raise_for_status().json()
            for label in ("valid", "revoked")
        )
        client.delete(f"keys/{revoked['record']['id']}").raise_for_status()
        with closing(
            Project.connect(url, valid["key"], prover="remote", folder=stored / "client")
        ) as project:
            dataset = project.commit(fixtures.visits(), "visits")
            project.prove(fixtures.visits(), [zkp.sum("days")])
            key, size = project.ledger.key, project.ledger.size
        client.headers.update(bearer(valid["key"]))
        answers = {name: client.get(name).raise_for_status().json() for name in fixtures.SERVER_ANSWERS}
        backup(stored / "server", stored / "backup")
    return {
        "ledger_key": key,
        "size": size,
        "visits": dataset.id,
        "valid_key": valid["key"],
        "revoked_key": revoked["key"],
        "answers": answers,
    }


def write_ceremony(stored: Path) -> dict[str, Any]:
    """A ceremony of two contributions, and a project under its setup."""
    file = stored / "ceremony.powers"
    powers = _core.Ceremony.begin(CEREMONY_LANES, [srs.MIN_DEPTH])
    powers.contribute("first")
    powers.write(file)
    ceremony.contribute(file, "second")
    srs_id = ceremony.use(file)
    with closing(Project(stored / "ceremony-project")) as project:
        dataset = project.commit(fixtures.visits(), "visits")
        project.prove(fixtures.visits(), [zkp.sum("days")]).save(stored / "ceremony.zkp")
    rows, contributions = ceremony.contributions(file)
    return {
        "srs_id": srs_id,
        "rows": rows,
        "contributions": [[each.name, each.id] for each in contributions],
        "visits": dataset.id,
    }


def write_manifest(target: Path) -> None:
    """The kinds of this build, and one line for each receipt."""
    receipts = fixtures.receipts(target)
    lines = ",\n".join(
        f"  {json.dumps(name)}: {json.dumps(fixtures.pinned(data))}" for name, data in receipts.items()
    )
    kinds = json.dumps(sorted(MODULE_OF))
    (target / "manifest.json").write_text(f'{{\n "kinds": {kinds},\n "receipts": {{\n{lines}\n }}\n}}\n')


if __name__ == "__main__":
    main(Path(sys.argv[1]))
