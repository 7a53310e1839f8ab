"""The prover's side of `circuits.joins`."""
