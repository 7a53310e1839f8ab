"""Front ends, which translate a query language into a logical plan."""
