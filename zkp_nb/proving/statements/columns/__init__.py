"""The prover's side of `circuits.columns`."""
