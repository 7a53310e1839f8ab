"""Stand-ins for polars. Columns are those of the pandas front end, with nulls that propagate."""
