"""Draws the charts of a confirmed notebook as SVG images.

The same image serves an untrusted notebook, a report, the register and the verifier page. The first three run no
script, and the last has only pure Python, which rules out Vega and matplotlib. Browsers let an image load nothing.
"""
