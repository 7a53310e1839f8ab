"""The reader's verdict on a *trail*: every step from its sources to one frame (docs/specification/trails.md).

`checking` turns the audit of a trail's receipts into a `TrailAudit`. `course` says what the receipts show about the
frame, `typed` finds what the author typed on the way, and `verdict` has the words.
"""
