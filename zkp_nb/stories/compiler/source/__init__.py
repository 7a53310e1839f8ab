"""Reads what a script says of its columns and of zkp_nb. It imports nothing else of the compiler."""
