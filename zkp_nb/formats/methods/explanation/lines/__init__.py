"""One line that says completely what an output is, such as "Mean of `pay` by `sex`".

Two outputs on one table that have the same line have the same figures under the same labels. So the line comes from a
short grammar, and any term outside it raises `NoWording` (docs/specification/result-lines.md).

`plain_forms` rewrites each statistic as one over a scope of rows (`scopes`), with `calls` for scalar functions and
`padding` for empty bins. `idioms` recognises the compiler's longer formulas, `series` reads the figures and labels of
an output, `words` and `figures` spell them, and `composing` writes the line.
"""
