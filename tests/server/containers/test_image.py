"""The image's locked dependencies, and the wheel from which its tests build it."""

import re
import tomllib
from pathlib import Path

import pytest
from packaging.requirements import Requirement
from packaging.utils import canonicalize_name

from tests.server.containers.pack_wheel import of_extra

ROOT = Path(__file__).parents[3]
LOCK = (ROOT / "requirements.production.txt").read_text("utf-8")
PROJECT = tomllib.loads((ROOT / "pyproject.toml").read_text("utf-8"))["project"]
EXTRAS = re.search(r"\.whl\)\[(.+?)\]", (ROOT / "Dockerfile.production").read_text("utf-8"))[1].split(",")
IMAGE = {
    "python_version": "3.15",
    "python_full_version": "3.15.1",
    "sys_platform": "linux",
    "platform_system": "Linux",
}


def needed(project, texts):
    for requirement in map(Requirement, texts):
        if requirement.name == project["name"]:
            for extra in requirement.extras:
                yield from needed(project, project["optional-dependencies"][extra])
        elif requirement.marker is None or requirement.marker.evaluate(IMAGE):
            yield requirement


def unsatisfied(project):
    pins = map(Requirement, re.findall(r"^(\w.*==\S+)", LOCK, re.MULTILINE))
    locked = {canonicalize_name(pin.name): pin for pin in pins}
    return [
        str(requirement)
        for requirement in needed(project, [*project["dependencies"], f"zkp-nb[{','.join(EXTRAS)}]"])
        if (pin := locked.get(canonicalize_name(requirement.name))) is None
        or not requirement.specifier.contains(str(pin.specifier).removeprefix("=="), prereleases=True)
        or not requirement.extras <= pin.extras
    ]


def test_the_lock_satisfies_the_project():
    assert unsatisfied(PROJECT) == [], "update requirements.production.txt as its first lines say"


@pytest.mark.parametrize("requirement", ["absent", "numpy>=999", "numpy<1", "numpy[more]"])
def test_a_requirement_that_the_lock_lacks_is_noticed(requirement):
    assert requirement in unsatisfied(PROJECT | {"dependencies": [requirement]})


def test_every_package_is_pinned_with_hashes_and_no_registry_is_named():
    lines = re.sub(r" *#.*", "", LOCK).replace("\\\n", "").split("\n")
    pinned = re.compile(r"[\w.\[\], -]+==[\w.!+]+( +--hash=sha256:[0-9a-f]{64})+")
    assert [line[:80] for line in lines if line and not pinned.fullmatch(line)] == []
    assert "://" not in LOCK


def test_the_packed_wheel_combines_a_marker_with_an_extra():
    marker = Requirement(of_extra("a[b]>=1; os_name == 'nt' or os_name == 'posix'", "test")).marker
    cases = [("nt", "test"), ("posix", "test"), ("nt", "docs"), ("java", "test")]
    found = [marker.evaluate({"os_name": name, "extra": extra}) for name, extra in cases]
    assert found == [True, True, False, False]
    assert of_extra("a>=1", "test") == 'a>=1; extra == "test"'
