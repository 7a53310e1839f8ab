"""The public names of every release work, and today's can be read without the optional extras."""

import inspect
import pkgutil
import subprocess
import sys
from contextlib import closing
from pathlib import Path
from types import SimpleNamespace

import pyarrow as pa
import pytest

import zkp_nb
from zkp_nb._renamed import RENAMED
from zkp_nb.circuits.expressions.range_analysis import TableBounds, ValueBound
from zkp_nb.circuits.statement import Statement

LISTING = Path(__file__).with_name("compatibility") / "public_names.txt"
RELEASED = [line.split() for line in LISTING.read_text("utf-8").splitlines()[1:]]

REMOVED = {
    "zkp_nb.statements:Claim": "again around beside drops found keys makes of_floats only order orders remakes rounds "
    "steps why",
    "zkp_nb.statements.claim:Beside": "changes joined",
    "zkp_nb.statements.claim:JoinKeys": "left right",
}
"""The one exception in docs/compatibility.md: hints for a search that no longer exists."""

EXTRAS = (
    "dask distributed IPython ipywidgets anywidget quickjs duckdb sklearn fastapi mlflow pandera datasets"
)


@pytest.mark.quick
def test_star_import_and_help_need_no_extra():
    code = f"""
import inspect, pydoc, sys
sys.modules.update(dict.fromkeys({EXTRAS.split()}))
from zkp_nb import *
import zkp_nb
assert "Distributed" in pydoc.render_doc(zkp_nb) and inspect.getmembers(zkp_nb)
try:
    Distributed(None)
except ZkpError as error:
    print(error)
"""
    run = subprocess.run([sys.executable, "-c", code], capture_output=True, text=True, check=False)
    # A checkout that is only linked, as by `.ci/python`, has no metadata to name the libraries.
    wanted = ("dask[dataframe,distributed]>=2025.1", ".[distributed]")
    messages = [f'Distributed proving needs Dask. Install it: pip install "{each}"\n' for each in wanted]
    assert run.stdout in messages, run.stderr


def test_with_dask_it_is_the_real_prover():
    from zkp_nb.proving.distributed.prover import Distributed

    assert zkp_nb.Distributed is Distributed


def is_instance_attribute(cls, name):
    constructors = [base.__init__ for base in cls.__mro__ if inspect.isfunction(base.__init__)]
    return any(name in inspect.get_annotations(base) for base in cls.__mro__) or any(
        name in inspect.unwrap(constructor).__code__.co_names for constructor in constructors
    )


def works(place, entry):
    name, _, keywords = entry.removesuffix(")").partition("(")
    try:
        owner = pkgutil.resolve_name(place if ":" in place else f"{place}:")
        if inspect.ismodule(owner):
            __import__(place, fromlist=[name])  # An `__all__` may list a submodule.
        if keywords:
            inspect.signature(getattr(owner, name)).bind_partial(**dict.fromkeys(keywords.split(",")))
    except (ImportError, AttributeError, TypeError):
        return False
    return hasattr(owner, name) or (inspect.isclass(owner) and is_instance_attribute(owner, name))


@pytest.mark.quick
def test_every_released_name_works():
    broken = {(place, entry) for place, *entries in RELEASED for entry in entries if not works(place, entry)}
    removed = {(place, entry) for place, entries in REMOVED.items() for entry in entries.split()}
    assert broken == removed, "Add the old name to zkp_nb/_renamed.py."


@pytest.mark.parametrize("place", RENAMED)
def test_an_old_name_gives_the_current_object(place):
    owner = pkgutil.resolve_name(f"zkp_nb.{place}")
    for old, new in RENAMED[place].items():
        if inspect.isfunction(owner):
            assert {old, new} <= inspect.signature(owner).parameters.keys()
        else:
            assert getattr(owner, old) == getattr(owner, new)


def test_an_old_name_follows_an_override(tmp_path):
    with closing(zkp_nb.Project(tmp_path)) as project:
        parent = project.commit(pa.table({"age": [7, 40]}), "people")
        receipt = project.prove(
            pa.table({"age": [40]}), [zkp_nb.query("SELECT age FROM people WHERE age > 17")], parents=[parent]
        )
    statement = receipt.results.statements[0]
    assert type(statement).order_sensitive_inputs is not Statement.order_sensitive_inputs
    assert statement.order_read == statement.order_sensitive_inputs
    assert statement.made == statement.derived_ids != ()


def test_an_old_keyword_reaches_the_function():
    source, bound = SimpleNamespace(extent=SimpleNamespace(rows=1)), ValueBound(7)
    assert TableBounds(source, found={"age": bound})["age"] is bound
    with pytest.raises(TypeError, match="multiple values"):
        TableBounds(source, found={}, bounds={})


@pytest.mark.quick
def test_star_imports_bring_old_names():
    code = """
from zkp_nb.verdict import *
from zkp_nb.statements import *
assert made_by is output_ids and Subject is BoundTable
"""
    subprocess.run([sys.executable, "-c", code], check=True)
