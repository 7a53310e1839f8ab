"""What test_publication.py shares with other tests."""

TWICE_THE_GENERATOR = bytes.fromhex("830644e72e131a029b85045b68181585d97816a916871ca8d3c208c16d87cfd3")
