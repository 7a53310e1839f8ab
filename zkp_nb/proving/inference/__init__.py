"""How a table came from others, found out from the data: which statements say it, in one step or several."""
