name: Release

on:
  push:
    tags: ["v*"]
  workflow_dispatch: # builds and tests, and publishes nothing

permissions: {}

concurrency:
  group: release-${{ github.ref }}

jobs:
  checks:
    name: CI
    uses: ./.github/workflows/ci.yml
    with:
      all-jobs: true
    permissions:
      contents: read

  build:
    name: Build all distributions
    runs-on: ubuntu-24.04
    timeout-minutes: 120
    permissions:
      contents: read
    steps:
      - uses: actions/checkout@de0fac2e4500dabe0009e67214ff5f5447ce83dd # v6.0.2
        with:
          persist-credentials: false
      - uses: actions/setup-python@a309ff8b426b58ec0e2a45f0f869d46889d02405 # v6.2.0
        with:
          python-version: "3.15"
      - name: The tag names the version
        if: github.ref_type == 'tag'
        run: grep -Fx "version = \"${GITHUB_REF_NAME#v}\"" pyproject.toml
      - name: Install the linker for Windows
        run: sudo apt-get update -qq && sudo apt-get install -y -qq gcc-mingw-w64-x86-64
      - run: scripts/wheels.sh
      # The only step that contacts the ceremony's host. Forged points are refused, so the host need not be trusted.
      - name: Add the public setup to the wheels
        run: |
          python3 -m venv "$RUNNER_TEMP/bases"
          "$RUNNER_TEMP/bases/bin/pip" install -q dist/zkp_nb-*manylinux*x86_64.whl
          "$RUNNER_TEMP/bases/bin/python" scripts/public_bases.py "$SOURCE" dist/zkp_nb-*.whl
        env:
          SOURCE: ${{ vars.PTAU_MIRROR || 'https://pse-trusted-setup-ppot.s3.eu-central-1.amazonaws.com/pot28_0080' }}
      # The versions inside gh-action-pypi-publish v1.13.0, which refuse metadata newer than 2.4. Update them together.
      - name: The publishing action can read the metadata
        run: |
          python3 -m venv "$RUNNER_TEMP/twine"
          "$RUNNER_TEMP/twine/bin/pip" install -q twine==6.1.0 packaging==25.0
          "$RUNNER_TEMP/twine/bin/twine" check --strict dist/*
      - uses: actions/upload-artifact@b7c566a772e6b6bfb58ed0dc250532a479d7789f # v6.0.0
        with:
          name: dist
          path: dist
          if-no-files-found: error

  smoke-test:
    name: Install and run on ${{ matrix.runner }}
    needs: build
    runs-on: ${{ matrix.runner }}
    timeout-minutes: 30
    permissions:
      contents: read
    strategy:
      fail-fast: false
      matrix:
        runner: [ubuntu-24.04, ubuntu-24.04-arm, macos-15, macos-15-intel, windows-2025]
    steps:
      - uses: actions/checkout@de0fac2e4500dabe0009e67214ff5f5447ce83dd # v6.0.2
        with:
          persist-credentials: false
          sparse-checkout: scripts
      - uses: actions/setup-python@a309ff8b426b58ec0e2a45f0f869d46889d02405 # v6.2.0
        with:
          python-version: "3.15"
      - uses: actions/download-artifact@37930b1c2abaa49bbe596cd826c3c89aef350131 # v7.0.0
        with:
          name: dist
          path: dist
      - run: python scripts/smoke_test.py dist

  page:
    name: Write the verifier page
    needs: build
    runs-on: ubuntu-24.04
    timeout-minutes: 15
    steps:
      - uses: actions/download-artifact@37930b1c2abaa49bbe596cd826c3c89aef350131 # v7.0.0
        with:
          name: dist
          path: dist
      - uses: actions/setup-python@a309ff8b426b58ec0e2a45f0f869d46889d02405 # v6.2.0
        with:
          python-version: "3.15"
      - name: Write it with the released wheel, so that anyone can reproduce it
        run: |
          python3 -m venv "$RUNNER_TEMP/page"
          "$RUNNER_TEMP/page/bin/pip" install -q dist/zkp_nb-*manylinux*x86_64.whl
          "$RUNNER_TEMP/page/bin/zkp" page --out check-receipts.html
      - uses: actions/upload-artifact@b7c566a772e6b6bfb58ed0dc250532a479d7789f # v6.0.0
        with:
          name: page
          path: check-receipts.html
          if-no-files-found: error

  publish-page:
    name: Attest the verifier page and attach it to the release
    needs: [page, publish]
    runs-on: ubuntu-24.04
    timeout-minutes: 15
    permissions:
      contents: write # to create the release
      id-token: write # to sign the attestation
      attestations: write # to store it
    steps:
      - uses: actions/download-artifact@37930b1c2abaa49bbe596cd826c3c89aef350131 # v7.0.0
        with:
          name: page
      - uses: actions/attest-build-provenance@977bb373ede98d70efdf65b84cb5f73e068dcc2a # v3.0.0
        with:
          subject-path: check-receipts.html
      # The release exists already if its tag was made on GitHub's release page, or if this job is run again.
      - run: |
          checksum="SHA-256 of the verifier page: $(sha256sum check-receipts.html)"
          if notes=$(gh release view "$GITHUB_REF_NAME" --json body --jq .body); then
            gh release upload "$GITHUB_REF_NAME" check-receipts.html --clobber
            [[ $notes == *"$checksum"* ]] || gh release edit "$GITHUB_REF_NAME" --notes "$notes"$'\n\n'"$checksum"
          else
            gh release create "$GITHUB_REF_NAME" check-receipts.html --verify-tag --notes "$checksum"
          fi
        env:
          GH_REPO: ${{ github.repository }}
          GH_TOKEN: ${{ github.token }}

  publish:
    name: Attest and publish ${{ matrix.distribution }}
    if: github.event_name == 'push'
    needs: [checks, smoke-test, page]
    runs-on: ubuntu-24.04
    timeout-minutes: 15
    strategy:
      fail-fast: false
      matrix:
        # PyPI allows one pending publisher for a workflow and environment.
        include:
          - { distribution: zkp_nb, environment: pypi }
          - { distribution: zkp_nb_verifier, environment: pypi-verifier }
    environment: ${{ matrix.environment }}
    permissions:
      id-token: write # for trusted publishing, and to sign the attestations
      attestations: write # to store them
    steps:
      - uses: actions/download-artifact@37930b1c2abaa49bbe596cd826c3c89aef350131 # v7.0.0
        with:
          name: dist
          path: dist
      - name: Keep only this project's files
        run: find dist -type f ! -name "$DISTRIBUTION-*" -delete
        env:
          DISTRIBUTION: ${{ matrix.distribution }}
      - uses: actions/attest-build-provenance@977bb373ede98d70efdf65b84cb5f73e068dcc2a # v3.0.0
        with:
          subject-path: dist/*
      - uses: pypa/gh-action-pypi-publish@ed0c53931b1dc9bd32cbe73a98c7f6766f8a527e # v1.13.0
