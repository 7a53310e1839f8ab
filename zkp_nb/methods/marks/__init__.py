"""Says of each result in an author's notebook whether a reader can get it confirmed.

`marking` has the steps in their order. It compiles the notebook on its real files into a `Draft`, after `analysis`
has removed its zkp calls. Each of the `checks` then leaves results out, and `listing` says why.

The method's figures are compared twice: `rerun` runs the code again, which covers charts, files and every label.
`saved_outputs` and `saved_pictures` look at what the cells show, which finds cells that were edited or run out of
order.
"""
