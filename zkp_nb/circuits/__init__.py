"""Statements: their documents, their sentences, and the constraints that prover and verifier derive from them."""
