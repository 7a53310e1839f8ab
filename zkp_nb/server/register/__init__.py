"""The register of a namespace: its agreements, their histories and their files, and the pages that show them."""
