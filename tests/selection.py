"""A pytest plugin that divides the tests into suites by their markers.

    pytest                    the tests marked `quick`
    pytest --suite=standard   the tests without a marker, and the samples of slow tests; `.ci/run` runs these too
    pytest --suite=server     the tests marked `slow("server")`, without their samples
    pytest --suite=all        every test, which is also the default with a path, `-k` or `-m`

Every test is in exactly one suite. The closest marker decides: that of the case, the function, the module or the
folder. A folder is marked by `pytestmark` in its `conftest.py`. No marker takes a test of `tests/guards.txt` out of
`.ci/run`.
"""

from __future__ import annotations

import hashlib
from collections import defaultdict
from collections.abc import Iterator
from fnmatch import fnmatchcase
from fractions import Fraction
from functools import cache
from pathlib import Path

import pytest

MARKERS = {
    "quick": "(cases=None): in plain `pytest`; may import only what the extra `test` installs",
    "standard": "(cases=None): in `.ci/run` like a test without a marker, although its module or folder is slow",
    "slow": "(job, one_in=None, cases=None): left to `.ci/run JOB`, except for a sample of one in N cases",
}
"""`cases` lists the ids of the parametrized cases to which a marker applies."""

RELEASED_DATA = "tests/compatibility/"

_SHARES = {"all": "1", "none": "0"}

_MISTAKE = pytest.StashKey[str]()


def pytest_addoption(parser: pytest.Parser) -> None:
    parser.addoption("--suite", help="quick, standard, all, or the name of a slow job in .ci/jobs")


def pytest_configure(config: pytest.Config) -> None:
    for name, description in MARKERS.items():
        config.addinivalue_line("markers", name + description)
    suites = ["quick", "standard", "all", *_job_words(config.rootpath)]
    if _chosen_suite(config) not in suites:
        raise pytest.UsageError(f"--suite must be one of: {', '.join(suites)}.")


def pytest_report_header(config: pytest.Config) -> str:
    return f"suite: {_chosen_suite(config)} (CONTRIBUTING.md describes --suite)"


def pytest_ignore_collect(collection_path: Path, config: pytest.Config) -> bool | None:
    """The quick suite imports only its own modules: the others take long, and need the extra `dev`."""
    if _chosen_suite(config) != "quick" or not collection_path.is_relative_to(config.rootpath / "tests"):
        return None
    return None if _has_quick_tests(collection_path) else True


@pytest.hookimpl(tryfirst=True)  # before `-k`, which would change the samples
def pytest_collection_modifyitems(config: pytest.Config, items: list[pytest.Item]) -> None:
    chosen = _chosen_suite(config)
    suites = _assign_suites(items)
    if chosen != "all":
        config.hook.pytest_deselected(items=[item for item in items if suites[item] != chosen])
        items[:] = [item for item in items if suites[item] == chosen]


def _chosen_suite(config: pytest.Config) -> str:
    has_paths = config.args_source is not pytest.Config.ArgsSource.TESTPATHS
    is_narrowed = has_paths or config.getoption("keyword") or config.getoption("markexpr")
    return config.getoption("suite") or ("all" if is_narrowed else "quick")


@cache
def _has_quick_tests(path: Path) -> bool:
    if path.is_dir():
        return any(map(_has_quick_tests, path.rglob("test_*.py")))
    return path.suffix == ".py" and "pytest.mark.quick" in path.read_text("utf-8")


@cache
def _job_words(root: Path) -> dict[str, set[str]]:
    """The words of each slow job's script, among which are the arguments that it gives to pytest."""
    return {job.name: set(job.read_text("utf-8").split()) for job in sorted(root.glob(".ci/jobs/*"))}


def _assign_suites(items: list[pytest.Item]) -> dict[pytest.Item, str]:
    suites = {}
    sampled = defaultdict(list)
    collected = {item.nodeid for item in items}
    for item in items:
        marker = _closest_marker(item)
        if mistake := _find_mistake(item, marker) or _find_unknown_case(item, collected):
            # As a failed test, because pytest-xdist does not show an error that this hook raises.
            item.stash[_MISTAKE] = mistake
            marker = pytest.mark.standard.mark
        suites[item] = marker.args[0] if marker.name == "slow" else marker.name
        if one_in := marker.kwargs.get("one_in"):
            sampled[item.nodeid.partition("[")[0], one_in].append(item)
    for (_, one_in), cases in sampled.items():
        suites |= dict.fromkeys(_sample(cases, max(len(cases) // one_in, 1)), "standard")
    return suites | dict.fromkeys(_missing_guards(suites), "standard")


def _sample(cases: list[pytest.Item], count: int) -> list[pytest.Item]:
    return sorted(cases, key=lambda case: hashlib.sha256(case.nodeid.encode()).digest())[:count]


def _missing_guards(suites: dict[pytest.Item, str]) -> Iterator[pytest.Item]:
    """The slow cases that `.ci/run` needs to have its share of each guard."""
    by_function = defaultdict(list)
    for item in suites:
        by_function[item.nodeid.partition("[")[0]].append(item)
    for function, cases in by_function.items():
        slow = [case for case in cases if suites[case] not in ("quick", "standard")]
        guards = read_guards(cases[0].config.rootpath)
        shares = (share for pattern, share in guards.items() if fnmatchcase(function, pattern))
        if slow and (share := next(shares, 0)):
            required = max(int(len(cases) * share), 1)
            present = len(cases) - len(slow)
            yield from _sample(slow, max(required - present, 0))


@cache
def read_guards(root: Path) -> dict[str, Fraction]:
    """The patterns of tests/guards.txt, each with the least share of cases that `.ci/run` runs."""
    file = root / "tests/guards.txt"
    lines = file.read_text("utf-8").splitlines() if file.exists() else []
    rules = (line.split() for line in lines if line and not line.startswith("#"))
    return {f"tests/{pattern}": Fraction(_SHARES.get(share, share)) for share, pattern in rules}


def _closest_marker(item: pytest.Item) -> pytest.Mark:
    case = item.callspec.id if hasattr(item, "callspec") else None
    for marker in _markers(item):
        if marker.name in MARKERS and case in marker.kwargs.get("cases", [case]):
            return marker
    return pytest.mark.standard.mark


def _markers(item: pytest.Item) -> Iterator[pytest.Mark]:
    if hasattr(item, "callspec"):
        yield from item.callspec.marks
    # A test that another module imports runs with that module's fixtures, such as a browser, and so in its suite.
    is_imported = isinstance(item, pytest.Function) and item.function.__module__ != item.module.__name__
    for node in (item.parent if is_imported else item).iter_parents():
        yield from sorted(node.own_markers, key=lambda marker: "cases" not in marker.kwargs)
        if isinstance(node, pytest.Directory):
            conftest = item.config.pluginmanager.get_plugin(str(node.path / "conftest.py"))
            if hasattr(conftest, "pytestmark"):
                yield conftest.pytestmark.mark


def _find_mistake(item: pytest.Item, marker: pytest.Mark) -> str | None:
    """Why the marker would keep the test from being run when it should be."""
    if marker.name == "quick" and not _has_quick_tests(item.path):
        return "Write `pytest.mark.quick` in the test's own file: the quick suite imports no other files."
    if marker.name != "slow":
        return None
    if item.nodeid.startswith(RELEASED_DATA):
        return "A test of released data cannot be marked slow: `.ci/run` must check it after every change."
    job = marker.args[0] if marker.args else None
    path = Path(item.nodeid.partition("::")[0])
    arguments = {f"--suite={job}", path.as_posix(), path.parent.as_posix()}
    if arguments.isdisjoint(_job_words(item.config.rootpath).get(job, ())):
        return f"No job would run this test: .ci/jobs/{job} must give pytest --suite={job} or {path}."
    return None


def _find_unknown_case(item: pytest.Item, collected: set[str]) -> str | None:
    """A case that was renamed would leave its suite unnoticed."""
    if _chosen_suite(item.config) == "all" or item.config.getoption("lf", False):
        return None  # These may collect single cases.
    function = item.nodeid.partition("[")[0]
    for marker in item.own_markers:
        for case in marker.kwargs.get("cases", ()):
            if f"{function}[{case}]" not in collected:
                return f"The marker `{marker.name}` names the case {case!r}, which this test does not have."
    return None


def pytest_runtest_setup(item: pytest.Item) -> None:
    if _MISTAKE in item.stash:
        pytest.fail(item.stash[_MISTAKE], pytrace=False)
