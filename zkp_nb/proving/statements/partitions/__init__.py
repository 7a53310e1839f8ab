"""Computes the checksums and column types for claims about partitioned datasets."""
