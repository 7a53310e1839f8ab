# Shell functions that the scripts of this folder share.

step() { printf '\n=== %s  (%ss)\n' "$1" "$SECONDS"; }
fail() { echo "$1" >&2; exit 1; }

# Always the same packages: a subset would select other features and be built again. clippy compiles the examples.
core_tests() { cargo test --manifest-path core/Cargo.toml --profile checks --quiet --workspace --exclude zkp-python --tests; }

# -- Slow jobs ------------------------------------------------------------------------------------------------------------
# A slow job is a script in .ci/jobs/ whose "# covers:" lines hold git pathspecs. After it passed, .ci/passed/NAME holds the
# digest of its inputs (see inputs.py). The digest is committed, so a fresh clone knows it without any history.

digest() { python3 "$(dirname "${BASH_SOURCE[0]}")/inputs.py" "$1"; } # job; fails outside a git checkout

is_due() { # job
    local now
    now=$(digest "$1") || return 0
    [ -n "${ALL_JOBS:-}" ] || [ "$now" != "$(cat ".ci/passed/$1" 2>/dev/null)" ]
}

run_job() { # job
    if ! is_due "$1"; then
        echo "NOT RUN: job $1, because the files that it covers are unchanged since it passed"
        return
    fi
    local before started=$SECONDS
    before=$(digest "$1") || before=
    step "job $1"
    ".ci/jobs/$1" || fail "Job $1 failed."
    mkdir -p .ci/passed
    echo "$before" >".ci/passed/$1"
    echo "Job $1 passed in $((SECONDS - started)) s. Commit .ci/passed/$1, and it runs again only when a file that it covers changes."
}

# -- Programs -------------------------------------------------------------------------------------------------------------

apt_install() ( # Debian packages; lanes take turns
    flock 9
    apt-get update -qq
    DEBIAN_FRONTEND=noninteractive apt-get install -y -qq --no-install-recommends "$@" >/dev/null 9>&-
) 9>"${TMPDIR:-/tmp}/zkp-nb-apt.lock"

need() { # program, Debian packages; installs them where this may
    local program=$1
    shift
    if ! command -v "$program" >/dev/null && [ "$(id -u)" = 0 ] && command -v apt-get >/dev/null; then
        apt_install "$@"
    fi
    command -v "$program" >/dev/null || fail "$program is missing. On Debian: apt-get install $*"
}
