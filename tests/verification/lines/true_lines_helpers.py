"""What test_true_lines.py shares with other tests."""

BY_HAND = """\
rows = {rows}
bins = rows.groupby(np.select([rows.{number} < 35, rows.{number} < 45], [0, 1], 2)).size()
bins = bins.rename_axis("k").reset_index(name="count")
bins["bin from"] = bins.k.map({{0: 25, 1: 35, 2: 45}})
bins["bin to"] = bins.k.map({{0: 35, 1: 45, 2: 55}})
bins.set_index(["bin from", "bin to"])[["count"]]"""
