"""The part of `circuits.joins` that only retired kinds use."""
