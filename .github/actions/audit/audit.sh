#!/usr/bin/env bash
# Installs the verifier in an environment of its own, and audits. action.yml describes the variables.
set -euo pipefail

work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT
# With -I, no file of the audited repository can stand in for a module.
"${PYTHON:-python3}" -I -m venv "$work/venv"
python=$work/venv/bin/python
[ -e "$python" ] || python=$work/venv/Scripts/python.exe
"$python" -I -m pip install -q --only-binary :all: -- "$PACKAGE"

arguments=(--markdown "$work/summary.md")
[ -z "${POLICY:-}" ] || arguments+=(--policy "$POLICY")
[ -z "${JUNIT:-}" ] || arguments+=(--junit "$JUNIT")
arguments+=(--)
while IFS= read -r path; do
    [ -z "$path" ] || arguments+=("$path")
done <<<"$RECEIPTS"

# Names in receipts are a stranger's text, which the runner must not take for its commands.
token=$("$python" -I -c 'import secrets; print(secrets.token_hex())')
echo "::stop-commands::$token"
status=0
"$python" -I -m zkp_nb audit "${arguments[@]}" 2>&1 || status=$?
echo "::$token::"

[ ! -f "$work/summary.md" ] || cat "$work/summary.md" >>"${GITHUB_STEP_SUMMARY:-/dev/null}"
exit "$status"
