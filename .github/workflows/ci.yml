name: CI

on:
  push:
    branches: [main]
  pull_request:
  workflow_call:
  # These two also run the deep searches.
  schedule:
    - cron: "23 2 * * 0"
  workflow_dispatch:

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
      - name: Install Python, Go and micromamba
        run: .github/prepare.sh
      # A pull request can commit any digest to .ci/passed, so the digests are ignored.
      - name: Run every job
        run: .ci/run --all
        env:
          ZKP_NB_DEEP: ${{ (github.event_name == 'schedule' || github.event_name == 'workflow_dispatch') && '1' || '' }}
