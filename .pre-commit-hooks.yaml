- id: zkp-audit
  name: zkp audit
  description: Fails unless the receipts in `args` verify and meet the policy.
  entry: zkp audit
  # An environment of the hook's own would compile the proof engine.
  language: system
  args: [receipts]
  # An audit is about all receipts together, and a deleted one can break a chain.
  pass_filenames: false
  always_run: true
