"""Tracking: finds the frames that each cell made, and proves their steps in a thread."""
