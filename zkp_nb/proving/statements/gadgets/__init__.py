"""Witness tables and data checks that many statements share."""
