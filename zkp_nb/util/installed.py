"""Tells libraries from the user's own code."""

from __future__ import annotations

from functools import cache
from importlib.metadata import distributions
from pathlib import Path


def is_installed(file: str) -> bool:
    """Whether pip put it into its folder, as it does with `--target`."""
    return any(file in _installed_files(str(folder)) for folder in Path(file).parents)


@cache
def _installed_files(folder: str) -> set[str]:
    # An `.egg-info` has no RECORD. It lists the sources of the user's own project.
    packages = (package for package in distributions(path=[folder]) if package.read_text("RECORD"))
    return {str(file.locate()) for package in packages for file in package.files or ()}
