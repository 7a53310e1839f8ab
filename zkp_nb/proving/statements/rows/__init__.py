"""States which rows a table has: filters, splits, samples and concatenations."""
