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
