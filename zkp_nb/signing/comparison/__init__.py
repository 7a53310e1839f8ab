"""Compares a requested table with the signer's own file.

`own_file` reads the file as `zkp commit` would, without a look at the request. `columns` then gives the cells of each
pair of columns numbers, called *codes*, which are equal where the values are. `spellings` reads the texts of one side
if the other has numbers or dates. `matching` pairs the rows by their codes, and `outcome` says what differs.

Two values may be alike without being the same, as one instant in two time zones is. Their rows are paired, and the
column gets a *remark*: either a note, or the cause of a difference.
"""
