"""The operator `predict`: tree ensembles from a committed table of nodes (docs/specification/trees.md)."""
