"""The operator `regress`. docs/specification/regression.md derives its error bounds."""
