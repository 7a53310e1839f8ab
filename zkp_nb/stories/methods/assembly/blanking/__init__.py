"""Compiles the suppression of small cells into a method, for an output rule with the setting `blank`.

Every figure stays the script's, or becomes null. Nothing here is trusted: the rule checks the rewritten plans.
"""
