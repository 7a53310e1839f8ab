"""Makes methods. `pipeline.make` takes every source through the checks of its purpose.

This package has the sources, drafts and purposes of scripts that are compiled on dummy data. `methods.marks` has those
of a notebook on its author's own files.
"""
