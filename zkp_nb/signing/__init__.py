"""A signer inspects an author's tables once, and every trail and story on them then shows the signature.

    author ── request: the data files ──▶ signer ── reply: statements, seeds, perhaps a setup ──▶ author

`messages` has both files. The author's side is `requesting` and `adopting`, the signer's is `inspecting` and `signing`,
and the reader's is `verification.signed_datasets`.
"""
