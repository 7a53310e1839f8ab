#!/usr/bin/env bash
# Adds what .ci/run expects of a machine to Debian's Rust image. Its argument is the folder for programs.
set -euo pipefail
programs=${1:-/usr/local}

apt-get update -qq
DEBIAN_FRONTEND=noninteractive apt-get install -y -qq --no-install-recommends bzip2 >/dev/null
rustup component add clippy rustfmt

archive=$(mktemp)
trap 'rm -f "$archive"' EXIT
curl -fsSL -o "$archive" https://conda.anaconda.org/conda-forge/linux-64/micromamba-2.3.2-0.tar.bz2
echo "5512233cdd8564a671626081026dc861537a963baa06706baab08fac6f3bb9d2  $archive" | sha256sum --check --quiet
tar -xjf "$archive" -C "$programs" bin/micromamba

# Debian's Python, Node.js and Go are too old.
version=$(<"$(dirname "$0")/../.python-version")
"$programs/bin/micromamba" create -y -q -p "$programs/conda" -c conda-forge --override-channels \
    "python=$version" nodejs=26 go-nocgo
ln -s "$programs/conda/bin/"{"python$version",python3,node,go} "$programs/bin"

[ -z "${GITHUB_WORKSPACE:-}" ] || git config --global --add safe.directory "$GITHUB_WORKSPACE"
