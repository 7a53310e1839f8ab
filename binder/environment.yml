name: zkp-nb
channels: [conda-forge]
dependencies: [python=3.15, rust>=1.100, pip]
