"""Tracks Python scripts like notebooks, by passing each statement to tracking as a cell."""
