"""Libraries that only format, libraries that are compiled, and compressed files."""

import gzip
from pathlib import Path

import pytest

from tests.stories.compiler.conftest import DUMMY
from zkp_nb.errors import MethodError


@pytest.fixture
def library(job, monkeypatch):
    package = job.folder / "site-packages" / "own_library"
    package.mkdir(parents=True)
    (package / "__init__.py").write_text("from .rules import *")
    (package / "rules.py").write_text(
        "import numpy as np\n"
        "def above(table, low): return table.query('pay > @low') if len(table) > 10 else table\n"
        "def double(table): table['pay'] *= 2\n"
        "def wave(table): table['pay'] = np.sin(table.pay)\n"
    )
    monkeypatch.syspath_prepend(package.parent)


def test_a_pure_python_library_is_compiled(job, library):
    code = "import own_library as own\nlow = 0\nown.double(df)\nout = own.above(df, 60).pay.sum()"
    job.assert_same(code)
    assert "library `own_library`" in job.make(code).report[-1]


def test_the_advice_for_a_library_that_may_change_a_table_works(job, library):
    code = "from own_library import wave\nwave({})\nout = df.pay.sum()"
    with pytest.raises(MethodError, match=r"job.py:3: .*might change.*`sin` is not supported.*\.copy\(\)"):
        job.make(code.format("df"))
    job.assert_same(code.format("df.copy()"))


def test_a_template_leaves_its_table_as_it_is(job):
    pytest.importorskip("jinja2")
    job.assert_same("import jinja2\njinja2.Template('{{ t | length }}').render(t=df)\nout = df.pay.sum()")


@pytest.mark.slow("methods")
@pytest.mark.parametrize("name", ["more.csv.gz", "more.dat"])
def test_a_table_that_is_read_through_gzip_is_a_source(job, name):
    Path(name).write_bytes(gzip.compress(DUMMY.to_csv().encode()))
    code = f"import gzip\nwith gzip.open({name!r}, 'rt') as file:\n    out = pd.read_csv(file).pay.sum()"
    (source,) = job.make(code, check=name.endswith("gz")).method.sources.values()
    assert source.columns == {"pay": "number"}


def test_the_encoding_that_reads_the_dummy_file_is_listed(job):
    Path("more.csv").write_bytes(b"caf\xe9\n1\n")
    method, report, _ = job.make("""
        try:
            out = len(pd.read_csv('more.csv'))
        except Exception:
            out = len(pd.read_csv('more.csv', encoding='latin1'))
    """)
    assert method.sources["more"].reading.options == {"encoding": "'latin1'"}
    assert "several encodings" in report[-1]


def test_a_missing_library_is_named(job):
    with pytest.raises(MethodError, match="`own_absent` is not installed"):
        job.make("import own_absent\nout = own_absent.total(df)")
