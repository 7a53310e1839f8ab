"""The package without extras. Other tests run beside every optional library, which hides an undeclared import."""

import sys
import venv
from pathlib import Path

import pytest

from tests.journeys.recipes.verifier_helpers import run
from tests.server.containers.pack_wheel import pack
from tests.stories.methods.manual_helpers import run_pay_gap

NEED_EXTRAS = r"""
    server\..* proving\.distributed.* table\.sources\.(delta|iceberg.*) integrations\.(pytest_plugin|run_events)
    notebook\.(magics|serverextension) views\.graphwidget frontends\.(linear|stats)models\.(api|formulas)
    signing\.(file|signing)_pages stories\.questions\.page
    stories\.in_notebook\.marks\.(author_output|magics|saved_marks|stand_ins|(text|widget)_dialog)
    stories\.methods\.running\.drawings\.(appearances|artist_looks|artists|watching)"""

IMPORT_OTHERS = """
import importlib, pathlib, re, sys, zkp_nb
root = pathlib.Path(zkp_nb.__file__).parent
for file in sorted(root.rglob("*.py")):
    name = ".".join(file.relative_to(root).with_suffix("").parts)
    if file.stem != "__main__" and not re.fullmatch("|".join(sys.argv[1].split()), name):
        print(importlib.import_module(f"zkp_nb.{name}".removesuffix(".__init__")).__name__)
"""


@pytest.fixture(scope="module")
def python(tmp_path_factory):
    folder = tmp_path_factory.mktemp("plain")
    pack(folder)
    venv.create(folder / "venv", symlinks=True)
    python = folder / "venv/bin/python"
    run(sys.executable, "-m", "uv", "pip", "install", "--python", python, *folder.glob("*.whl"))
    return python


@pytest.fixture(autouse=True)
def outside_the_checkout(tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)
    monkeypatch.delenv("PYTHONPATH", raising=False)


def test_only_the_modules_of_extras_import_optional_libraries(python):
    assert "zkp_nb.stories.compiler" in run(python, "-c", IMPORT_OTHERS, NEED_EXTRAS).split()


def test_the_pay_gap_is_confirmed(python, tmp_path):
    run_pay_gap(tmp_path, python)
    assert "Confirmed." in Path("printed.txt").read_text("utf-8")


@pytest.mark.parametrize(
    ("module", "call"),
    [
        ("statsmodels.formula.api", "ols('pay ~ age', df).fit().rsquared"),
        ("scipy.stats", "ttest_ind(df.pay, df.age).pvalue"),
    ],
)
def test_a_missing_library_of_the_script_is_named(python, module, call):
    Path("staff.csv").write_text("pay,age\n1,2\n3,5\n4,9\n")
    Path("job.py").write_text(
        f"import pandas as pd, {module} as library\ndf = pd.read_csv('staff.csv')\n"
        f"pd.Series([library.{call}]).to_csv('out.csv')\n"
    )
    printed = run(python.with_name("zkp"), "method", "make", "--no-check", "job.py", code=1)
    assert f"`{module.partition('.')[0]}` is not installed" in printed
