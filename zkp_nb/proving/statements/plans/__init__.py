"""States that a table is the result of a logical plan."""
