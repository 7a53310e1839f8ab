#!/usr/bin/env bash
# Adds what .ci/run expects of a machine to Debian's Rust image. Its argument is the folder for programs.
set -euo pipefail
programs=${1:-/usr/local}

apt-get update -qq
DEBIAN_FRONTEND=noninteractive apt-get install -y -qq --no-install-recommends bzip2 python3-dev python3-venv >/dev/null
rustup component add clippy rustfmt

archive=$(mktemp)
trap 'rm -f "$archive"' EXIT
curl -fsSL -o "$archive" https://conda.anaconda.org/conda-forge/linux-64/micromamba-2.3.2-0.tar.bz2
echo "5512233cdd8564a671626081026dc861537a963baa06706baab08fac6f3bb9d2  $archive" | sha256sum --check --quiet
tar -xjf "$archive" -C "$programs" bin/micromamba

# Debian's Go is too old for the job `witness`.
"$programs/bin/micromamba" create -y -q -p "$programs/go" -c conda-forge --override-channels go-nocgo
ln -s "$programs/go/bin/go" "$programs/bin/go"

[ -z "${GITHUB_WORKSPACE:-}" ] || git config --global --add safe.directory "$GITHUB_WORKSPACE"
