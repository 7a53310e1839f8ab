# shellcheck shell=bash disable=SC2034 # the other parts read these variables
# Part of deploy.sh: the optional settings, which a deployment keeps until they are removed with --unset.

readonly -a common_options=(
    ZKP_PUBLIC_NAME S3_ENDPOINT S3_BUCKET S3_REGION S3_ACCESS_KEY S3_SECRET_KEY BACKUP_PASSPHRASE SLACK_WEBHOOK_URL
    PAGERDUTY_ROUTING_KEY JWT_SECRET_PREVIOUS ZKP_LEDGER_CLUSTER_ID ZKP_LEDGER_MAX_PROVING_THREADS
)
readonly -a compose_options=(
    ZKP_HTTPS_PORT ZKP_STATUS_PORT ZKP_LEDGER_PROMETHEUS_PORT ZKP_NODE_MEMORY ZKP_BACKUP_FOLDER BASE_IMAGE WHEEL
)
readonly -a secrets=(DB_PASSWORD JWT_SECRET GRAFANA_ADMIN_PASSWORD)
rotated=()           # the secrets that this run changes
replaced_jwt_secret='' confirmed='' unset_certificate=''
declare -A stored=() # the deployment's values, by name
declare -A change=() # what this run does to each: Added, Changed, Removed or Kept
unwanted=()          # the names after --unset
restore_from='' wal_from='' restore_options=() has_location='' only_list='' unchecked=''

is_among() { [[ " ${*:2} " == *" $1 "* ]]; }

read_arguments() { # whether those of a restore are allowed, then the arguments
    local restoring=$1 option value
    shift
    while [ $# -gt 0 ]; do
        case $restoring:$1 in
            *:--yes) confirmed=yes; shift; continue ;;
            yes:--accept-loss) restore_options+=("$1"); shift; continue ;;
            yes:--list) only_list=yes restore_options+=(--list --accept-loss); shift; continue ;;
        esac
        option=${1%%=*}
        if [ "$option" = "$1" ]; then value=${2:-}; [ $# = 1 ] || shift; else value=${1#*=}; fi
        shift
        [[ $option == --unset || ($restoring == yes && $option == --*) ]] || fail "$option is not an option of this command. See --help."
        [ -n "$value" ] || fail "$option needs a value."
        case $option in
            --unset) if [ "$value" = certificate ]; then unset_certificate=yes; else unwanted+=("$value"); fi ;;
            --restore-from) restore_from=$value has_location=yes ;;
            --wal-from) wal_from=$value ;;
            *) restore_options+=("$option=$value") ;;
        esac
    done
}

read_rollback_arguments() {
    local option
    for option in "$@"; do
        case $option in
            --yes) confirmed=yes ;;
            --unchecked) unchecked=yes ;;
            *) fail "rollback takes only --yes and --unchecked." ;;
        esac
    done
}

merge_options() { # names; afterwards each variable holds the value to deploy
    local name value
    for name in "${unwanted[@]}"; do
        if ! is_among "$name" "$@" || is_among "$name" "${secrets[@]}"; then
            value=$*
            problems+=("--unset $name names no optional setting. They are: ${value% "${secrets[*]}"}")
        fi
    done
    for name in "$@"; do
        value=${!name:-}
        [ -n "$value" ] || unset "$name" # exported but empty, it would hide the stored value from Compose
        [[ $value != *$'\n'* ]] || problems+=("$name contains a line break.")
        if [ -z "${stored[$name]:-}" ]; then
            [ -z "$value" ] || change[$name]=Added
        elif [[ -n $value && $value != "${stored[$name]}" ]]; then
            change[$name]=Changed
        elif is_among "$name" "${unwanted[@]}"; then
            change[$name]=Removed
            [ -z "$value" ] || problems+=("$name is still exported. To remove it, first run: unset $name")
        else
            change[$name]=Kept
            printf -v "$name" %s "${stored[$name]}"
        fi
    done
    if [ "${change[BACKUP_PASSPHRASE]:-}" = Changed ] && ! is_among BACKUP_PASSPHRASE "${unwanted[@]}"; then
        problems+=("BACKUP_PASSPHRASE differs from the stored one, which the existing backups need. To replace it, add: --unset BACKUP_PASSPHRASE")
    fi
}

check_options() {
    local name
    if [ -n "${S3_ENDPOINT:-}${S3_BUCKET:-}" ]; then
        for name in S3_ENDPOINT S3_BUCKET S3_ACCESS_KEY S3_SECRET_KEY; do
            [ -n "${!name:-}" ] || problems+=("$name is not set, and backups to S3 need it.")
        done
    fi
    if [[ -n ${BACKUP_PASSPHRASE:-} && (${#BACKUP_PASSPHRASE} -lt 16 || $BACKUP_PASSPHRASE == " "* || $BACKUP_PASSPHRASE == *" ") ]]; then
        problems+=("BACKUP_PASSPHRASE needs at least 16 characters, and no space at either end. Make one with: openssl rand -hex 32")
    fi
    if [ -e certs/server.crt ] || [ -e certs/server.key ]; then
        [ -z "$unset_certificate" ] || problems+=("To go back to a generated certificate, first move certs/server.crt and certs/server.key away.")
        for name in certs/server.crt certs/server.key; do
            [ -r "$name" ] || problems+=("$name is missing or unreadable. Your own certificate needs both files.")
        done
    fi
}

describe_options() { # names, in the order to print; never values, since most are secret
    local kind name names
    for kind in Added Changed Removed Kept; do
        names=
        for name in "$@"; do [ "${change[$name]:-}" != "$kind" ] || names+=" $name"; done
        [ -z "$names" ] || echo "$kind:$names"
    done
    if [ "${change[JWT_SECRET_PREVIOUS]:-}" = Kept ]; then
        echo "Tokens signed with JWT_SECRET_PREVIOUS stay valid until you run this with: --unset JWT_SECRET_PREVIOUS"
    fi
    if [ "${change[BACKUP_PASSPHRASE]:-Kept}" != Kept ]; then
        echo "Backups work only in a folder and bucket that are empty, or were written with the same BACKUP_PASSPHRASE setting."
    fi
    for name in ZKP_LEDGER_NODE_ID ZKP_LEDGER_NODE_ROLE ZKP_LEDGER_BIND_ADDRESS "${compose_options[@]}"; do
        [ -z "${!name:-}" ] || is_among "$name" "$@" || echo "Ignored: $name. See Settings in docs/deployment.md."
    done
}

new_certificate() { # the operator's chain and key, or "generated", or nothing if the deployed one stays
    if [ -n "$unset_certificate" ]; then
        echo generated
    elif [ -e certs/server.crt ]; then
        echo "certs/server.crt" # Text outside PEM blocks is ignored, and empty files must not look like none.
        cat certs/server.crt <(echo) certs/server.key
    fi
}

describe_secrets() {
    local name effect
    for name in "${rotated[@]}"; do
        case $name in
            DB_PASSWORD) effect="The ledger will be unavailable until the database and the nodes have restarted." ;;
            GRAFANA_ADMIN_PASSWORD) effect="Grafana reads it only at its first start, so change the password in Grafana too." ;;
            JWT_SECRET)
                effect="Every token signed with the deployed one will be refused, unless JWT_SECRET_PREVIOUS has that value."
                [ "${JWT_SECRET_PREVIOUS:-}" != "$replaced_jwt_secret" ] || effect="Existing tokens stay valid through JWT_SECRET_PREVIOUS."
                ;;
        esac
        warn "$name differs from the deployed one. $effect"
    done
}

confirm_secrets() { # asks only at a terminal, so that scripts can rotate a secret
    local answer
    describe_secrets
    [[ ${#rotated[@]} -gt 0 && -z $confirmed && -t 0 && -t 2 ]] || return 0
    read -rp "Change ${rotated[*]}? [y/N] " answer || true
    [[ ${answer,,} =~ ^(y|yes)$ ]] || fail "Nothing was changed. To deploy with the existing secrets, first run: unset ${secrets[*]}"
}
