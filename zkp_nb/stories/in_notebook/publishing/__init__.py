"""Outputs that are proven as one computation from their sources: making methods, and publishing by them."""
