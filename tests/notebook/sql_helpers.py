"""What test_sql.py shares with other tests."""

from __future__ import annotations

SHOP = """
import duckdb, numpy as np, pandas as pd, polars as pl, zkp_nb as zkp
n = 240
sales = pd.DataFrame({
    "id": range(n),
    "customer": [i * 7 % 31 for i in range(n)],
    "city": [("Lviv", "Kyiv", "Odesa")[i * i % 7 % 3] for i in range(n)],
    "price": [5 + i * 37 % 211 for i in range(n)],
    "quantity": [1 + i * 5 % 7 for i in range(n)],
    "paid": [round(3.25 + i * 0.73 % 90, 2) for i in range(n)],
    "discount": pd.array([None if i % 9 == 4 else i % 13 for i in range(n)], dtype="Int64"),
    "returned": [i % 6 == 1 for i in range(n)],
    "day": pd.date_range("2024-01-03 08:00", periods=n, freq="11h"),
})
customers = pd.DataFrame({
    "id": range(3, 33),
    "name": [f"customer {i}" for i in range(30)],
    "zone": [("north", "south")[i % 2] for i in range(30)],
})
early, late = sales.head(100).copy(), sales.tail(90).copy()
"""
