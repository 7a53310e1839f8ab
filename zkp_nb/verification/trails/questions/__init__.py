"""Answers a reader's questions about the files of a delivery (docs/specification/deliveries.md).

`answering` asks them all, and `answers` has the results. The other modules each answer one or two, from the symbols of
`verification.flow`. A *part* is the files that hold the same rows, and a *label* is the column that the author
names, or else that of a file which has only one.
"""
