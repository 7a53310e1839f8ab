"""How pandas, polars, pyarrow and DuckDB load a file whose values match a commitment.

Each library trusts other parts of a file. A Parquet file, for example, describes its columns three times: DuckDB
follows the Parquet schema, polars the Arrow schema, and pandas also its own metadata. A file whose parts contradict
each other is refused. A difference that honest writers cause becomes a note of the verdict
(docs/specification/openings.md, "How the file loads").

The rules call none of these libraries, so that the terminal and the browser give the same verdict.
Only `received`, `arrow_values` and `sizes` need pyarrow.
"""
