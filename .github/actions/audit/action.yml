name: zkp audit
description: Fails unless the receipts verify and meet a policy. The findings go to the job's summary.

inputs:
  receipts:
    description: Receipts, folders or reports, one on each line.
    required: true
  policy:
    description: The policy, a TOML file. Without one, the audit makes its default checks.
    default: ""
  junit:
    description: Where to write the findings as JUnit XML.
    default: ""
  package:
    description: What pip installs, as a requirement or the path of a wheel.
    default: zkp-nb-verifier[query]==0.7.0

runs:
  using: composite
  steps:
    - id: python
      uses: actions/setup-python@a309ff8b426b58ec0e2a45f0f869d46889d02405 # v6.2.0
      with:
        python-version: "3.15"
        update-environment: false
    - shell: bash
      run: '"$GITHUB_ACTION_PATH/audit.sh"'
      env:
        PYTHON: ${{ steps.python.outputs.python-path }}
        RECEIPTS: ${{ inputs.receipts }}
        POLICY: ${{ inputs.policy }}
        JUNIT: ${{ inputs.junit }}
        PACKAGE: ${{ inputs.package }}
