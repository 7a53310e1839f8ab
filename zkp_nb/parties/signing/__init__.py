"""A signer inspects an author's tables once, and every story on them then shows the signature.

    author ── request: the data files ──▶ signer ── reply: statements, seeds, perhaps a setup ──▶ author

`messages` has both files. This package is the signer's side. The author's side is `requesting` and `adopting` in
`parties.publication`, and the reader's is `verification.signed_datasets`.
"""
