"""Reviews a method's results on the real data, by counting the people behind every figure and label.

Nothing of this is proven or logged. It guards against accidents, and not against a method that is written to leak.
"""

from zkp_nb.stories.methods.checks.review.findings import ReviewFinding as ReviewFinding
from zkp_nb.stories.methods.checks.review.reviewing import Review as Review
from zkp_nb.stories.methods.checks.review.reviewing import review_method as review_method
