"""What test_audit.py shares with other tests."""

import zkp_nb as zkp
from tests.stories.methods.running import LENIENT


def failures(receipts, method, policy=LENIENT):
    audit = zkp.audit(receipts, policy, method=method)
    return " ".join(text for finding in audit.failures for text in (finding.detail, *finding.steps))
