"""The prover's side of `circuits.windows`."""
