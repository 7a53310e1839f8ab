"""What may become public, and what a receipt has made public (docs/disclosure.md).

`gate` decides, before anything is logged. `report` lists what a receipt discloses, and needs no data.
"""
