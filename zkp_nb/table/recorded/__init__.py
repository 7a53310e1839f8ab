"""Readings of files that are recorded, so that another party can repeat them."""
