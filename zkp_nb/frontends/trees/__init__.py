"""Turns a fitted tree ensemble of any supported library into its table of nodes. No library is imported."""
