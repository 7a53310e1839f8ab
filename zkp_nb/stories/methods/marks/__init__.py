"""Says of each result in an author's notebook whether a reader can get it confirmed.

`marking` takes the notebook through `making.pipeline.make`. Its `source` is compiled on its real files into a `draft`,
after `analysis` has removed its zkp calls. Each of the `checks` that `purposes` lists then leaves results out.
`finishing` gives the method of the rest, and `listing` says why the others are missing.

The method's figures are compared twice: `rerun` runs the code again, which covers charts, files and every label.
`saved_outputs` and `saved_pictures` look at what the cells show, which finds cells that were edited or run out of
order.
"""
