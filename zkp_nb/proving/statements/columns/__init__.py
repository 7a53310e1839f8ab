"""States that columns were changed or calculated row by row."""
