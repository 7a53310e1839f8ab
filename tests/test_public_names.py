"""The public names can be read without the optional extras."""

import subprocess
import sys

import pytest

import zkp_nb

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
    advice = 'Distributed proving needs Dask. Install it: pip install "dask[dataframe,distributed]>='
    assert run.stdout.startswith(advice), run.stderr


def test_with_dask_it_is_the_real_prover():
    from zkp_nb.proving.distributed.prover import Distributed

    assert zkp_nb.Distributed is Distributed
