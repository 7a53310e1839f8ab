"""The part of `circuits.expressions` that only retired kinds use."""
