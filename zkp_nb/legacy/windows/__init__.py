"""The part of `circuits.windows` that only retired kinds use."""
