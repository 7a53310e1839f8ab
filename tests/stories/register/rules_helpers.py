"""What test_rules.py shares with other tests."""

from zkp_nb.verification.register.whole_log import WholeLog


def whole_log(server):
    ledger = server.node.ledger
    leaves = (logged.entry.leaf() for logged in ledger.entries(0, ledger.size))
    return WholeLog(server.node.store.key, ledger.checkpoint(), leaves)
