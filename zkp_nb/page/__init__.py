"""A page that checks receipts in any browser, offline: one HTML file, with nothing to install.

`writing` assembles it from the files in this folder, this package's sources, Python for browsers and the
libraries that a verifier needs; `inside` runs in it. The output is reproducible: the same version gives the
same bytes.
"""
