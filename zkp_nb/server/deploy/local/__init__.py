"""The real cluster as processes on this machine, for `zkp cluster` and the tests. Linux only."""
