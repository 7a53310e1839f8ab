"""The part of `circuits.columns` that only retired kinds use."""
