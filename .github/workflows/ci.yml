name: CI

on:
  push:
    branches: [main]
  pull_request:
  workflow_call:
    inputs:
      all-jobs:
        description: Also run every slow job
        type: boolean
        default: false
      deep:
        description: Search longer, with new random seeds
        type: boolean
        default: false

permissions: {}

concurrency:
  group: ci-${{ github.workflow }}-${{ github.event_name }}-${{ github.ref }}
  cancel-in-progress: ${{ github.event_name == 'pull_request' }}

jobs:
  all:
    name: All checks
    runs-on: ubuntu-24.04
    timeout-minutes: 360
    permissions:
      contents: read
    container:
      # The jobs install Debian's packages, and make mount and network namespaces.
      image: rust:1-bookworm
      options: --privileged --init --shm-size 2g
    steps:
      - uses: actions/checkout@de0fac2e4500dabe0009e67214ff5f5447ce83dd # v6.0.2
        with:
          persist-credentials: false
      - name: Install Python, Node.js, Go and micromamba
        run: .github/prepare.sh
      - name: Run the checks
        run: .ci/run ${ALL_JOBS:+--all}
        env:
          ALL_JOBS: ${{ inputs.all-jobs && '1' || '' }}
          ZKP_NB_DEEP: ${{ inputs.deep && '1' || '' }}
