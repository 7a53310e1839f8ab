"""Made the files beside it. It has to run under the first release, commit e31a740, with this folder as the argument."""

import os
import sys
import tempfile
from datetime import datetime
from pathlib import Path

import pandas as pd
import pyarrow as pa
import pyarrow.parquet as pq

from zkp_nb.proving.project import Project
from zkp_nb.table import read_file

TEXTS = {
    "plain.csv": 'id,name,price,day,ok\n1,"Ann, B",2.50,2024-01-31,true\n2,NA,,2024-02-01,false\n',
    "thousands.tsv": "item\tunits\nbolts\t1,200\nnuts\t950\n",
    "zeros.csv": "account,x\n007,1\n07,2\n",
    "long.csv": "amount\n1.000000000000000001\n1.000000000000000002\n",
    "heading.csv": "name;amount, EUR\nAnna;3,5\nBen;4,25\n",
    "unclosed.csv": 'id,text\n1,fine\n2,"broken\n3,ok\n',
    "total.csv": "item, units\na,1\n,\nb,2\nTotal,3\n",
}

os.chdir(sys.argv[1])
for name, text in TEXTS.items():
    Path(name).write_bytes(text.encode())
pd.DataFrame({"x": [1, 2]}, index=pd.RangeIndex(2020, 2022, name="year")).to_parquet("years.parquet")
pd.DataFrame({"x": [1, 2]}, index=["a", "b"]).to_parquet("labels.parquet")
pq.write_table(
    pa.table({"until": [datetime(9999, 12, 31)]}),
    "int96.parquet",
    use_deprecated_int96_timestamps=True,
    store_schema=False,
)
# As the command line saw periods: it had not imported pandas, and so got their ordinals.
period = {"ARROW:extension:name": "pandas.period", "ARROW:extension:metadata": '{"freq": "M"}'}
ordinals = pa.table({"month": [648, 649]})
pq.write_table(ordinals.cast(pa.schema([pa.field("month", pa.int64(), metadata=period)])), "periods.parquet")
with tempfile.TemporaryDirectory() as folder:
    project = Project(Path(folder) / "project")
    for name in [*TEXTS, "years.parquet", "labels.parquet", "int96.parquet", "periods.parquet"]:
        table = ordinals if name == "periods.parquet" else read_file(name)
        project.commit(table, Path(name).stem).receipt.save(Path(name).stem)
        project.opening(table).save(Path(name).stem)
    project.close()
