"""Writes a method with every look of version 5, a picture and a kept output. It makes no proofs.

    python -m tests.compatibility.generate_methods_v5 tests/compatibility/methods/v5.tar.xz

Run it once, with the released build. `generate_publications.py` writes the other features of version 5.
"""

import json
import sys
from pathlib import Path

import nbformat
from nbclient import NotebookClient
from PIL import Image

from tests.compatibility.generate_methods_v3 import archiving_methods, published_pin
from tests.compatibility.method_pins import drawn_charts, pin_of, shaded_cells
from tests.methods.shown import notebooks
from zkp_nb import Method
from zkp_nb.methods.marks.marking import mark_notebook

CELLS = [
    notebooks.FIRST_CELL,
    """import seaborn as sns
from matplotlib import pyplot as plt, ticker
pay = df.groupby('desk').pay.mean()
counts = pd.crosstab(df.desk, df.sex)""",
    """axes = pay.plot.barh(color=['grey', 'grey', 'red'])
axes.bar_label(axes.containers[0], fmt='${:,.0f}')
axes.axvline(df.pay.mean(), ls='--', label='All desks')
axes.axvline(70000, color='teal', label='Ziel für 2027');""",
    """figure, (left, right) = plt.subplots(1, 2)
pay.plot.bar(ax=left)
left.yaxis.set_major_formatter(ticker.FuncFormatter(lambda value, _: f'{value / 1000:.1f}k'))
counts.plot.bar(y='F', ax=right)
right.bar_label(right.containers[0], fmt='{:+.1f}');""",
    "sns.heatmap(counts, cmap='RdBu', vmin=0, vmax=90, center=40);",
    "counts.style.background_gradient(axis=None).highlight_max(axis=1)",
    "counts.style.highlight_min().highlight_null().highlight_between(left=40, right=45, color='teal')",
    "counts.style.map(lambda count: 'color: red' if count < 40 else '')",
    "# zkp: keep output\nfrom IPython.display import Image\nprint(hex(len(df)))\nImage('map.png')",
]


def main(target):
    with archiving_methods(target) as folder:
        staff = notebooks.staff(240)
        staff.to_csv("staff.csv", index=False)
        Image.new("RGB", (3, 2), "teal").save("map.png")
        text = nbformat.v4.new_markdown_cell("# Pay\n![A map](map.png)")
        notebook = nbformat.v4.new_notebook(cells=[text, *map(nbformat.v4.new_code_cell, CELLS)])
        nbformat.write(NotebookClient(notebook).execute(), "looks.ipynb")
        method = Method.read(mark_notebook(folder / "looks.ipynb").method.save("methods/looks"))
        Path("looks.ipynb").unlink()
        published = notebooks.published_for(method, staff)
        pins = {
            "method": pin_of(method),
            "shown": published_pin(method, published),
            "drawn": drawn_charts(method, published),
            "shaded": shaded_cells(method, published),
        }
        Path("pins.json").write_text(json.dumps(pins))


if __name__ == "__main__":
    main(Path(sys.argv[1]))
