"""Finds out whether a script can see the header of its sources, or the difference between integers and floats.

The compiler takes both from the dummy data, so a method requires them unless every use is known to be harmless.
"""
