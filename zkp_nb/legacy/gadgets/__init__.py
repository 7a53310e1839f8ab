"""The part of `circuits.gadgets` that only retired kinds use."""
