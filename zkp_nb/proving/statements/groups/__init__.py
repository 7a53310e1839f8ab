"""The prover's side of `circuits.groups`."""
