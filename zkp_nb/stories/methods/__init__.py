"""Makes methods from notebooks and scripts, checks them against their code and their data, and proves their outputs.

`making.pipeline.make` makes every method, and `proving` proves it. docs/architecture.md walks through both.
"""
