"""Decides what a plan means before it is lowered. docs/specification/meaning.md has the rules."""
