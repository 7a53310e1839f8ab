"""What is stored and exchanged: records, receipts, the Merkle log's proofs, cells and logical plans."""
