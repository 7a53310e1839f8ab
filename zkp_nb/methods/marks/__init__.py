"""Says of each result in an author's notebook whether a reader can get it confirmed.

`marking` compiles the notebook on its real files, after `analysis` has removed its zkp calls. The method's figures
are then compared twice: `rerun` runs the code again, which covers charts, files and every label, and `saved_outputs`
and `saved_pictures` look at what the cells show, which finds cells that were edited or run out of order.
"""
