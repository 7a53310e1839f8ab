# GitHub disables a workflow with a schedule after 60 days without activity. So ci.yml has none.
name: Scheduled

on:
  schedule:
    - cron: "23 2 * * 0"
  workflow_dispatch:

permissions: {}

jobs:
  everything:
    name: Every job, with the deep searches
    uses: ./.github/workflows/ci.yml
    with:
      all-jobs: true
      deep: true
    permissions:
      contents: read

  docker:
    name: deploy.sh on a Docker engine
    runs-on: ubuntu-24.04
    timeout-minutes: 75
    permissions:
      contents: read
    steps:
      - uses: actions/checkout@de0fac2e4500dabe0009e67214ff5f5447ce83dd # v6.0.2
        with:
          persist-credentials: false
      - run: tests/server/containers/on_docker.sh
      - if: failure()
        run: ./deploy.sh status && ./deploy.sh compose logs --tail 100
