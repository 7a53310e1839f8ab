"""One line that says completely what an output is, such as "Mean of `pay` by `sex`".

Whoever has the table, and calculates what the line says, gets the output's figures and the line's number of rows. So
the line comes from a short grammar, and any term outside it raises `NoWording` (docs/specification/result-lines.md).

`plain_forms` rewrites each statistic as one over a scope of rows (`scopes`), with `calls` for scalar functions and
`padding` for empty bins. `idioms` recognises the compiler's longer formulas, and `series` reads the figures and labels
of an output. `form` fits them into the one form of a line, which `words` and `figures` spell and `composing` writes.
"""
