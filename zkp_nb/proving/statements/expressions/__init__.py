"""The prover's side of `circuits.expressions`."""
