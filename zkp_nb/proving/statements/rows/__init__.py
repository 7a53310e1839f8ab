"""The prover's side of `circuits.rows`."""
