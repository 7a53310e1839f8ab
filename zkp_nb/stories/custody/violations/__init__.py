"""Finds every condition of a method that some tables do not meet, and the cells that are to blame."""
