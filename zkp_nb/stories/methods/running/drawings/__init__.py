"""Reads what a plotting library has really drawn, from its own artists, traces and specifications."""
