# What `run` and `core` have in common.

step() { printf '\n=== %s  (%ss)\n' "$1" "$SECONDS"; }

# All packages each time: fewer would be another choice of features, and built anew. Examples are left to clippy.
core_tests() { cargo test --manifest-path core/Cargo.toml --profile checks --quiet --workspace --exclude zkp-python --tests; }
