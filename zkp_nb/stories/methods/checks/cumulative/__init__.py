"""Reviews a publication against everything that its project has published about the same rows.

Two harmless figures can differ by one person, and so can a sum of many: the pay of the day shift plus that of the night
shift, minus the pay of everyone under 64. So each publication leaves a *footprint* in its project, which says which
rows are behind each figure. A later review needs no earlier data file: it matches the rows of the footprints, and tests
whether some combination of old and new figures rests on one person.

Figures that can be added or subtracted form a *family*: all counts, or all statistics of one column.

That linear test can be defeated, so it is no guarantee. `cells` has the rule that gives one, for answers alone.
"""
