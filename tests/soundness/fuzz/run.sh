#!/usr/bin/env bash
# Fuzzes the parsers, one after another: tests/soundness/fuzz/run.sh [SECONDS [TARGET...]], 45 seconds each by default.
#
# Needs `pip install atheris` and `cargo install cargo-fuzz`. $PYTHON names the interpreter; SANITIZER=address needs
# nightly Rust. An input that fails is written to tests/soundness/fuzz/inputs/, where test_inputs.py replays it: fix the fault,
# name the file after it, and commit it.
set -uo pipefail
cd "$(dirname "$0")/../../.."

seconds=${1:-45}
targets=("${@:2}")
[ $# -gt 1 ] || targets=(receipt opening predicate program upload rust:program rust:proof rust:ptau rust:ceremony)

work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT
failed=()
for target in "${targets[@]}"; do
    name=${target#rust:}
    inputs=$PWD/tests/soundness/fuzz/inputs/$name
    corpus=$(mktemp -d "$work/corpus.XXXXXX") # new inputs go to the first folder
    options=(-max_total_time="$seconds" -timeout=20 -artifact_prefix="$inputs/" -verbosity=0 -print_final_stats=1)
    echo "== $target"
    if [ "$name" = "$target" ]; then
        TMPDIR=$work "${PYTHON:-python}" -m tests.soundness.fuzz.fuzz "$name" "$corpus" "$inputs" "${options[@]}"
    else
        TMPDIR=$work cargo fuzz run --fuzz-dir core/fuzz --sanitizer "${SANITIZER:-none}" --codegen-units 16 \
            "$name" "$corpus" "$inputs" -- "${options[@]}"
    fi || failed+=("$target")
done
[ ${#failed[@]} -eq 0 ] || { echo "FAILED: ${failed[*]}" >&2; exit 1; }
