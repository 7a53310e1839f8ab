"""Computes the results of plans without a setup or a proof."""
