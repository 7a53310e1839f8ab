"""Compares a requested table with the signer's own file.

Each cell of both tables becomes a *key*: a text that is equal exactly if the values are. `keys` makes them from
values, `own_file` from the cells of the signer's file, and `matching` pairs the rows. `outcome` says what differs.
"""
