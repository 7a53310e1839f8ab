"""Claims about partitioned datasets (docs/specification/partitions.md)."""
