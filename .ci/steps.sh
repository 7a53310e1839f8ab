# Shell functions that the scripts of this folder share.

step() { printf '\n=== %s  (%ss)\n' "$1" "$SECONDS"; }
fail() { echo "$1" >&2; exit 1; }

# Always the same packages: a subset would select other features and be built again. clippy compiles the examples.
core_tests() { cargo test --manifest-path core/Cargo.toml --profile checks --quiet --workspace --exclude zkp-python --tests; }

# -- Checks ---------------------------------------------------------------------------------------------------------------
# Outcomes are lines of a file in the caller's folder $work, so that checks in the background count too.

check() { # name, command; records a failure and goes on
    local name=$1 started=$SECONDS status outcome=passed
    shift
    step "$name"
    # Not `"$@" || ...`, under which a shell function would ignore the failures of its commands.
    set +e
    (set -e; "$@")
    status=$?
    set -e
    [ "$status" = 0 ] || outcome=FAILED
    printf '%s %5d s  %s\n' "$outcome" "$((SECONDS - started))" "$name" | tee -a "${work:?}/outcomes"
}

summarise() { # fails if a check failed
    step summary
    cat "$work/outcomes"
    if grep -q ^FAILED "$work/outcomes"; then exit 1; fi
}

start_background() { # function; it gets a process group, so that it can be stopped with all its children
    set -m
    "$1" </dev/null >"$work/background.log" 2>&1 &
    background=$!
    set +m
}

finish_background() {
    wait "$background" || echo "FAILED: the checks in the background ended early" >>"$work/outcomes"
    background=
    cat "$work/background.log"
}

stop_background() { [ -z "${background:-}" ] || kill -- "-$background" 2>/dev/null || true; }

# -- Programs -------------------------------------------------------------------------------------------------------------

retry() { "$@" || { sleep 10; "$@"; }; } # for downloads, never for tests

conda_install() { # folder, packages of conda-forge
    local conda
    conda=$(command -v micromamba || command -v mamba || command -v conda) || fail "micromamba, mamba or conda is missing."
    retry "$conda" create -y -q -p "$1" -c conda-forge --override-channels "${@:2}" >/dev/null \
        || fail "These packages could not be installed from conda-forge: ${*:2}"
}

apt_install() ( # Debian packages; one installation at a time
    flock 9
    retry apt-get update -qq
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
