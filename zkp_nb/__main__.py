"""`python -m zkp_nb`, the same as `zkp`."""

from zkp_nb.cli import main

if __name__ == "__main__":
    main()
