"""The results of a method on some tables, and their comparison with what a script computed."""
