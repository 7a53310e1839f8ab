"""What test_output_files.py shares with other tests."""

import pandas as pd
import pytest

from tests.stories.methods.conftest import staff_table
from zkp_nb.frontends.python.script import Script
from zkp_nb.stories.methods.making.scripts import make_method

HEAD = """import json, pandas as pd, polars as pl
from pathlib import Path
staff = pd.read_parquet('staff.parquet')
t = staff.groupby('team').pay.agg(n='size', mean='mean').round(2)
"""


@pytest.fixture
def make(tmp_path):
    def make_from(code, variables=(), check=False, **options):
        (tmp_path / "job.py").write_text(HEAD + code, "utf-8")
        return make_method(Script("job.py", tmp_path, variables=variables), check=check, **options)

    (tmp_path / "out").mkdir()
    staff = staff_table().replace({"c": "é/c_d"}).assign(day=pd.date_range("2024-01-01", periods=60))
    staff.to_parquet(tmp_path / "staff.parquet")
    return make_from
