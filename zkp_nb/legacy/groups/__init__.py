"""The part of `circuits.groups` that only retired kinds use."""
