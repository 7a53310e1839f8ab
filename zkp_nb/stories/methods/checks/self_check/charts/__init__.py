"""Compares the charts of a method with what the plotting libraries have really drawn."""
