#!/usr/bin/env bash
# Tests the package on an emulated ARM CPU: first the kernels, then the wheel end to end in an ARM build of Python.
# Receipts proven in the emulator are verified on the host, and the other way round.
#
# Needs rustup, a conda, a Python at $PYTHON in which the project is installed and, on Debian:
#   apt-get install qemu-user libc6-arm64-cross libstdc++6-arm64-cross
set -euo pipefail
cd "$(dirname "$0")/.."
target=aarch64-unknown-linux-gnu
python=$(realpath -s "${PYTHON:-.venv/bin/python}")
work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT
export QEMU_LD_PREFIX=/usr/aarch64-linux-gnu

echo "=== Tests of the kernels"
rustup target add "$target"
python3 -m venv "$work/tools"
"$work/tools/bin/pip" install -q cargo-zigbuild
CARGO_TARGET_AARCH64_UNKNOWN_LINUX_GNU_RUNNER=qemu-aarch64 PATH="$work/tools/bin:$PATH" cargo-zigbuild test \
    --manifest-path core/Cargo.toml --profile checks --quiet --target "$target.2.28" --package zkp-kernels --lib --test smoke

echo "=== The wheel, in Python for ARM"
OUT="$work/dist" scripts/wheels.sh "$target"
for conda in micromamba mamba conda; do
    if command -v "$conda" >/dev/null; then break; fi
done
"$conda" create -y -q -p "$work/python" --platform linux-aarch64 -c conda-forge --override-channels python=3.15 >/dev/null
platforms=(--platform manylinux2014_aarch64)
for glibc in $(seq 17 28); do platforms+=(--platform "manylinux_2_${glibc}_aarch64"); done
"$python" -m pip install -q --target "$work/packages" "${platforms[@]}" --python-version 3.15 --only-binary=:all: \
    "$work"/dist/zkp_nb-*.whl
arm() { PYTHONPATH="$work/packages" qemu-aarch64 "$work/python/bin/python" "$@"; }

# The trusted setup is generated on the host, which is much faster.
export ZKP_NB_CACHE=${ZKP_NB_CACHE:-$work/cache}
mkdir "$work/here" "$work/there"
"$python" scripts/exchange.py make "$work/here"
arm scripts/exchange.py check "$work/here"
arm scripts/exchange.py make "$work/there"
"$python" scripts/exchange.py check "$work/there"
