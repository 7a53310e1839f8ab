"""Packs this checkout and its compiled native module as a wheel, which saves a second build of the core."""

import sys
import sysconfig
import tomllib
import zipfile
from pathlib import Path

from packaging.markers import Marker
from packaging.requirements import Requirement

ROOT = Path(__file__).parents[3]


def of_extra(text, extra):
    """The requirement for one extra. A marker of its own may contain `or`, so it goes in parentheses."""
    requirement = Requirement(text)
    own = f"({requirement.marker}) and " if requirement.marker else ""
    requirement.marker = Marker(f"{own}extra == '{extra}'")
    return str(requirement)


def pack(folder):
    project = tomllib.loads((ROOT / "pyproject.toml").read_text("utf-8"))["project"]
    name = f"zkp_nb-{project['version']}"
    tag = "cp315-abi3-" + sysconfig.get_platform().replace("-", "_")
    metadata = ["Metadata-Version: 2.1", "Name: zkp-nb", f"Version: {project['version']}"]
    metadata += [f"Requires-Dist: {each}" for each in project["dependencies"]]
    for extra, needs in project["optional-dependencies"].items():
        metadata += [
            f"Provides-Extra: {extra}",
            *(f"Requires-Dist: {of_extra(need, extra)}" for need in needs),
        ]
    with zipfile.ZipFile(folder / f"{name}-{tag}.whl", "w") as wheel:
        for path in sorted((ROOT / "zkp_nb").rglob("*")):
            if path.is_file() and "__pycache__" not in path.parts:
                wheel.write(path, path.relative_to(ROOT))
        info = f"{name}.dist-info"
        wheel.writestr(f"{info}/METADATA", "\n".join(metadata) + "\n")
        wheel.writestr(f"{info}/WHEEL", f"Wheel-Version: 1.0\nRoot-Is-Purelib: false\nTag: {tag}\n")
        wheel.writestr(f"{info}/entry_points.txt", f"[console_scripts]\nzkp = {project['scripts']['zkp']}\n")
        wheel.writestr(f"{info}/RECORD", "".join(f"{each},,\n" for each in wheel.namelist()))


if __name__ == "__main__":
    pack(Path(sys.argv[1]))
