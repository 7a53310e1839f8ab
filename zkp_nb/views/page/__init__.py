"""A page that checks receipts in any browser, offline: one HTML file, with nothing to install.

`writing` assembles it from the files in this folder, this package's modules and the `runtime`; `inside` runs in
it. The output is reproducible: the same wheel gives the same bytes.
"""
