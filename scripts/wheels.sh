#!/usr/bin/env bash
# Makes what a release uploads, for all platforms on one Linux machine: the source distribution, and wheels in which the
# native module and the JupyterLab extension are built. Each wheel is also repacked as zkp-nb-verifier.
#
#   scripts/wheels.sh                                  everything, into dist/
#   scripts/wheels.sh aarch64-unknown-linux-gnu        the source distribution and the wheel of this target
#
# Needs Python and rustup; for Windows a linker as well, on Debian that of gcc-mingw-w64-x86-64. What links for the others
# is Zig, which comes for the length of the build.
# OUT is another folder for what is made.
set -euo pipefail
cd "$(dirname "$0")/.."
[ $# -gt 0 ] || set -- {x86_64,aarch64}-unknown-linux-gnu {aarch64,x86_64}-apple-darwin x86_64-pc-windows-gnu
out=${OUT:-dist}
export ZKP_NB_BUILD_BACKENDS=all

tools=$(mktemp -d)
trap 'rm -rf "$tools"' EXIT
python3 -m venv "$tools"
"$tools/bin/pip" install -q 'maturin[zig]>=1.9.4,<2' build
export PATH="$tools/bin:$PATH"

# This makes the JupyterLab extension, too, in a folder whence maturin takes it.
python -m build --sdist --outdir "$out" .
for target in "$@"; do
    rustup target add "$target"
    case $target in
        *-linux-*) linked=(--zig --compatibility manylinux_2_28) ;;
        *-apple-*) linked=(--zig) ;;
        *) linked=() ;;
    esac
    maturin build --release --target "$target" "${linked[@]}" --out "$out"
done
python scripts/verifier_wheel.py "$out"/zkp_nb-*.whl
ls -l "$out"
