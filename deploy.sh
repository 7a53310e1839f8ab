#!/usr/bin/env bash
# Deploys the ledger with containers. Every command can be run again safely. See docs/deployment.md.
case ${BASH_VERSION:-none} in
    none | [0-3].* | 4.[0-3].*)
        echo "Error: deploy.sh needs bash 4.4 or newer, and found ${BASH_VERSION:-another shell}. On macOS: brew install bash" >&2
        exit 1
        ;;
esac
set -euo pipefail

usage() {
    cat <<'TEXT'
Usage: ./deploy.sh [COMMAND]

On one server, with Docker Compose. The first time, export DB_PASSWORD, JWT_SECRET and GRAFANA_ADMIN_PASSWORD.
  up                  Build the images, check the settings, then start or update the stack (the default)
  check               Only build and check; the stack stays as it is
  rollback            Go back to the previous images and settings, if they can read the data and publish no more of it
  add-secondary       Start one more node
  remove-secondary    Remove the node that was added last
  workers NUMBER      Prove large jobs on this many Dask workers; 0 removes the Dask cluster
  restore [OPTIONS]   Restore the database from the backups with the longest history
  status              List the services and their health
  token SUBJECT ...   Issue a JWT; takes the options of `zkp token`
  zkp ...             Run a `zkp` command with the settings of a node, such as `zkp keys list`
  export-secrets      Print the generated keys and passwords; keep them with your backups
  import-secrets      Read them from standard input on a new server, before `restore`
  compose ...         Run Docker Compose on the stack, such as `compose logs -f`
  down                Stop the stack and keep its data

On the Kubernetes cluster of the current kubectl context.
  kubernetes          Apply k8s/. ZKP_REGISTRY names the registry that holds the images.
                      ZKP_DASK_WORKERS=MIN-MAX adds Dask workers with an autoscaler; 0 removes them.
                      ZKP_SIZE=small, at the first run, fits 4 cores, 8 GB of memory and 50 GB of disk.
                      ZKP_REGIONS=3, at the first run, spreads the ledger over three regions.
  kubernetes check | rollback | restore [OPTIONS] | export-secrets | import-secrets

Options of restore:
  --list                   Only show what each location holds
  --restore-from=LOCATION  Try only s3://BUCKET, a folder (Compose) or pvc://CLAIM (Kubernetes)
  --wal-from=FOLDER        Also use a copy of a server's pg_wal; see Missing entries in docs/deployment.md
  --accept-loss            Restore even if signed entries are missing; the log then never signs again
  --to-time TIME, --timeline N, --backup LABEL    See scripts/disaster-recovery.sh --help
rollback --unchecked goes back without reading the data first, such as while the database is down.

Optional variables, such as S3_BUCKET or SLACK_WEBHOOK_URL, are kept once they are given.
To remove one, add --unset NAME to `up` or `kubernetes`. --unset certificate goes back to a generated certificate.
At a terminal, a changed secret needs your confirmation, or --yes.
TEXT
}

readonly caller=$PWD
cd "$(dirname "$0")"
stack=docker-compose.production.yml
readonly secondaries=docker-compose.secondaries.yml
readonly own_backups=/opt/zkp-ledger/backups # the containers' name for their backup folder
readonly -a optional_services=(grafana jaeger)
problems=()
deploy=./deploy.sh # the command for this platform, in messages
# shellcheck source=scripts/deploy/options.sh
source scripts/deploy/options.sh
# shellcheck source=scripts/deploy/checks.sh
source scripts/deploy/checks.sh
# shellcheck source=scripts/deploy/kubernetes.sh
source scripts/deploy/kubernetes.sh
# shellcheck source=scripts/deploy/kubernetes_update.sh
source scripts/deploy/kubernetes_update.sh
# shellcheck source=scripts/deploy/update.sh
source scripts/deploy/update.sh
readonly -a dask_options=(COMPOSE_PROFILES ZKP_DASK_WORKERS ZKP_LEDGER_DASK_SCHEDULER)
readonly -a stack_options=("${common_options[@]}" "${compose_options[@]}" "${dask_options[@]}")
container_variables='' # NAME=VALUE lines of all existing containers
declare -A in_file=() # the variables that .env has

fail() { echo "Error: $1" >&2; exit 1; }
warn() { echo "Warning: $1" >&2; }

report() { # all problems at once, so that one run shows everything that is missing
    [ "${#problems[@]}" -gt 0 ] || return 0
    printf 'Error: %s\n' "${problems[@]}" >&2
    exit 1
}

check_secrets() {
    local name
    for name in "${secrets[@]}"; do
        [ -z "${!name:-}" ] || continue
        if [ -n "$container_variables${stored[ZKP_REVISION]:-}" ]; then
            problems+=("$name is not set. Export the value that this ledger was deployed with, and do not make a new one.")
        else
            problems+=("$name is not set. For a new deployment: export $name=\$(openssl rand -hex 32)")
        fi
    done
    if [ -n "${JWT_SECRET:-}" ] && [ "${#JWT_SECRET}" -lt 32 ]; then
        problems+=("JWT_SECRET has ${#JWT_SECRET} characters and needs at least 32. Make one with: openssl rand -hex 32")
    fi
}

find_compose() {
    local version
    command -v docker >/dev/null || problems+=("Docker is not installed. See https://docs.docker.com/engine/install/")
    if docker compose version >/dev/null 2>&1; then
        program=(docker compose)
    elif command -v docker-compose >/dev/null; then
        program=(docker-compose)
    else
        problems+=("Docker Compose is not installed. See https://docs.docker.com/compose/install/")
        return
    fi
    version=$("${program[@]}" version --short)
    if [ "$(printf '%s\n' 2.20 "${version#v}" | sort -V | head -n 1)" != 2.20 ]; then
        problems+=("Docker Compose $version is too old. Install 2.20 or newer.")
    fi
}

compose() {
    local files=(--project-directory . -f "$stack")
    [ ! -e "$secondaries" ] || files+=(-f "$secondaries")
    "${program[@]}" "${files[@]}" "$@"
}

# Compose refuses its file without the secrets, even for commands that start no service.
without_secrets() { DB_PASSWORD=unused JWT_SECRET=unused GRAFANA_ADMIN_PASSWORD=unused "$@"; }

read_env_file() {
    local line value
    [ -e "$1" ] || return 0
    [ -r "$1" ] || fail "$1 holds this deployment's settings, and this user cannot read it."
    while IFS= read -r line || [ -n "$line" ]; do
        [[ $line =~ ^(export +)?([A-Z0-9_]+)=(.+)$ ]] || continue
        value=${BASH_REMATCH[3]}
        case $value in
            \'*\') value=${value:1:-1} ;;
            \"*\") value=${value:1:-1} && value=${value//'\"'/'"'} && value=${value//'$$'/'$'} && value=${value//\\\\/\\} ;;
        esac
        stored[${BASH_REMATCH[2]}]=$value in_file[${BASH_REMATCH[2]}]=yes
    done <"$1"
}

# Containers that Compose alone, or an older deploy.sh, has started have settings that .env lacks.
read_containers() {
    local containers lines name value
    mapfile -t containers < <(without_secrets compose ps --all --quiet 2>/dev/null)
    [ "${#containers[@]}" -gt 0 ] || return 0
    lines=$(docker inspect --format '{{range .Config.Env}}{{println .}}{{end}}' "${containers[@]}")
    lines=${lines//GF_SECURITY_ADMIN_PASSWORD=/GRAFANA_ADMIN_PASSWORD=}
    container_variables=$lines
    value=$(without_secrets compose port nginx 8443 2>/dev/null | head -n 1) || true
    value=${value#0.0.0.0:}
    [[ ! $value =~ ^([0-9.]+:)?[1-9][0-9]*$ || $value == 443 ]] || lines+=$'\n'"ZKP_HTTPS_PORT=$value"
    while IFS= read -r value; do
        name=${value%%=*}
        if [[ $value == ?*=?* ]] && is_among "$name" "${stack_options[@]}" "${secrets[@]}"; then stored[$name]=${stored[$name]:-${value#*=}}; fi
    done <<<"$lines"
}

# The containers count too: .env may have been edited, or an update may have stopped halfway.
find_rotated_secrets() {
    local name line deployed
    for name in "${secrets[@]}"; do
        deployed=${stored[$name]:-${!name:-}}
        while IFS= read -r line; do
            [[ $line != "$name="* || $line == "$name=${!name:-}" ]] || deployed=${line#*=}
        done <<<"$container_variables"
        [ "$deployed" = "${!name:-}" ] || rotated+=("$name")
        [ "$name" != JWT_SECRET ] || replaced_jwt_secret=$deployed
    done
}

keep_deployed_secrets() {
    local name
    for name in "${secrets[@]}"; do
        [[ -n ${stored[$name]:-} && -n ${!name:-} && ${!name} != "${stored[$name]}" ]] || continue
        warn "The exported $name differs from the deployed one, and is ignored. Only ./deploy.sh up changes it."
        unset "$name"
    done
}

check() {
    local name port
    read_env_file .env
    [ "${#problems[@]}" -gt 0 ] || read_containers
    is_among "$command" up check restore compose || keep_deployed_secrets
    merge_options "${stack_options[@]}" "${secrets[@]}"
    is_among "$command" down export-secrets import-secrets || check_secrets
    find_rotated_secrets
    for name in "${!change[@]}"; do # Compose reads the others from .env, in its own syntax
        [[ ${change[$name]} == Kept && -n ${in_file[$name]:-} ]] || export "$name=${!name:-}"
    done
    check_options
    for name in ZKP_STATUS_PORT ZKP_LEDGER_PROMETHEUS_PORT; do
        port=${!name:-1}
        [[ $port =~ ^[1-9][0-9]{0,4}$ && $port -lt 65536 ]] || problems+=("$name is not a port from 1 to 65535.")
    done
    if is_among "${ZKP_LEDGER_PROMETHEUS_PORT:-9090}" 3000 8080 8081 8082 9091 9093 16686 "${ZKP_STATUS_PORT:-8080}"; then
        problems+=("ZKP_LEDGER_PROMETHEUS_PORT names a port that the stack uses for something else.")
    fi
    [[ ${ZKP_BACKUP_FOLDER:-/} =~ ^(/|\./|\.\./)[^:]*$ ]] || problems+=("ZKP_BACKUP_FOLDER must begin with / or ./, and have no colon.")
    report
    without_secrets compose config --quiet || fail "The Compose files are not valid; the message above says why."
    docker info >/dev/null 2>&1 \
        || fail "The Docker engine does not answer. Start it (systemctl start docker), and check that this user may use it."
}

remember() { # a variable, in the file that Compose reads by itself or in another; one that is not set is removed
    local others value=${!1:-} file=${2:-.env}
    others=$(grep -Ev "^(export +)?$1=" "$file" 2>/dev/null || true)
    if [[ $value == *[![:alnum:]_./:@+-]* ]]; then
        value=${value//\\/\\\\} && value=${value//'$'/'$$'} && value=\"${value//'"'/'\"'}\"
    fi
    (umask 077 && printf '%s\n' ${others:+"$others"} ${!1+"$1=$value"} >"$file.new")
    mv "$file.new" "$file"
}

save_options() {
    local name
    describe_options "${stack_options[@]}"
    for name in "${!change[@]}"; do
        [ "${change[$name]}" != Removed ] || unset "$name"
        [[ ${change[$name]} == Kept && -n ${in_file[$name]:-} ]] || remember "$name"
    done
    [ "${change[ZKP_BACKUP_FOLDER]:-Kept}" = Kept ] || echo "Backups in another folder stay there, and do not expire."
}

once() { compose run --rm --no-deps -T "$@"; }
setup() { once setup "$@"; }

running_nodes() { compose ps --services --status running | grep '^zkp-ledger-'; }

healthy_node() {
    local node
    for node in $(running_nodes); do
        [[ $(compose ps --format json "$node") =~ \"Health\":\ *\"healthy\" ]] || continue
        echo "$node"
        return
    done
    return 1
}

on_a_node() {
    local nodes
    # Without the database no node is healthy, but any of them can still issue a token.
    nodes=$({ healthy_node || running_nodes; } </dev/null) || fail "No node is running. See: ./deploy.sh status"
    compose exec -T "${nodes%%$'\n'*}" zkp-container "$@"
}

fail_with_logs() { # services; options among them are skipped
    local word services=()
    for word in "$@"; do [[ $word == -* ]] || services+=("$word"); done
    for word in "${services[@]}"; do compose logs --tail 2000 "$word" 2>&1 | print_errors >&2 || true; done
    fail "Stopped, because a service is not healthy. Its errors are above. For its whole log: ./deploy.sh compose logs ${services[*]}"
}

start() { compose up --detach --wait --wait-timeout 600 "$@" || fail_with_logs "$@"; }

report_ledger() { # a node's answer to `log-state`, the public address, and the command that resumes a restored log
    case $1 in
        open) echo "The ledger runs at $2." ;;
        fenced)
            echo "The ledger can be read at $2, but it ACCEPTS NO ENTRY yet: its database was restored, or promoted after etcd was lost."
            echo "Get the newest receipt that any reader holds, which shows whether entries are missing. Then run:"
            echo "  $3"
            ;;
        incomplete)
            echo "The restored ledger can be read at $2, but it ACCEPTS NO ENTRY, because it lacks entries that were signed."
            echo "To restore the longest history: $deploy restore. If they are lost, see Missing entries in docs/deployment.md."
            ;;
        *) warn "The services at $2 are healthy, but no node could say whether the log accepts entries." ;;
    esac
}

protect_output() { # The shell creates the file of `> FILE` readable for every user.
    [ ! -f /dev/stdout ] || chmod go= /dev/stdout || warn "Other users may be able to read the file with the secrets."
}

# A new database could not be backed up beside another one's backups. With imported secrets, it would also fork the log.
refuse_new_database() {
    local service answer
    for service in postgres-primary postgres-standby postgres-standby-2; do
        answer=$(once "$service" needs-restore </dev/null)
        [ "$answer" = yes ] || return 0
    done
    trap - EXIT # A rollback would not help.
    fail "${ZKP_BACKUP_FOLDER:-./backups} has backups, but the stack has no database. Restore it with import-secrets and restore. For an empty ledger, move that folder away."
}

server_state() { once "$1" database-state; }

# Servers with too little data wait for an operator, while the steps of an update would wait for them.
require_database() {
    local servers=(postgres-primary postgres-standby postgres-standby-2) deadline
    survey_database server_state "${servers[@]}"
    [ "$database_verdict" != able ] || return 0
    if [ "${#database_holders[@]}" -gt 0 ]; then # One is enough if etcd knows that it is complete, or after a restore.
        compose up --detach --no-deps etcd-1 etcd-2 etcd-3 "${servers[@]}"
        deadline=$((SECONDS + database_patience))
        until [[ $database_verdict == able || ($database_verdict == stuck && $SECONDS -ge $deadline) ]]; do
            [ "$SECONDS" -lt $((deadline + 600)) ] || return 0
            sleep 1
            survey_database server_state "${servers[@]}"
        done
    fi
    [ "$database_verdict" != stuck ] || refuse_lost_database
}

prepare() { # all that needs no service to stop
    once backup-folder
    [ "$command" = restore ] || refuse_new_database # before new secrets are generated
    [ ! -e certs/server.crt ] || new_certificate | setup import-certificate
    [ -z "$unset_certificate" ] || setup forget-certificate
    setup setup
}

add_secondary() {
    local number=1 services
    services=$(compose config --services)
    while grep -qx "zkp-ledger-secondary-$number" <<<"$services"; do number=$((number + 1)); done
    [ -e "$secondaries" ] || echo "services:" >"$secondaries"
    cat >>"$secondaries" <<TEXT
  zkp-ledger-secondary-$number:
    extends: {file: $stack, service: zkp-ledger-secondary-1}
    environment:
      ZKP_LEDGER_NODE_ID: zkp-ledger-secondary-$number
      ZKP_LEDGER_BIND_ADDRESS: 0.0.0.0:$((8080 + number))
TEXT
    start --no-deps "zkp-ledger-secondary-$number"
}

remove_secondary() {
    local name others
    name=$(sed -n 's/^  \(zkp-ledger-secondary-[0-9]*\):$/\1/p' "$secondaries" 2>/dev/null | tail -n 1) || true
    [ -n "$name" ] || fail "No secondary was added with add-secondary."
    on_a_node forget "$name"
    compose rm --stop --force "$name"
    others=$(awk -v name="$name:" '/^ ? ?[^ ]/ { inside = $1 == name } !inside' "$secondaries")
    if [ "$others" = services: ]; then rm "$secondaries"; else echo "$others" >"$secondaries"; fi
}

workers() {
    local nodes
    [[ $* =~ ^(0|[1-9][0-9]*)$ ]] || fail "Give the number of workers, such as: ./deploy.sh workers 4"
    healthy_node >/dev/null || fail "No node is healthy. Run ./deploy.sh first."
    docker image inspect zkp-dataset-ledger-services:checked >/dev/null 2>&1 || preflight
    mapfile -t nodes < <(compose config --services | grep '^zkp-ledger-')
    if [ "$1" = 0 ]; then
        export COMPOSE_PROFILES="" ZKP_DASK_WORKERS="" ZKP_LEDGER_DASK_SCHEDULER=""
    else
        export COMPOSE_PROFILES=dask ZKP_DASK_WORKERS=$1 ZKP_LEDGER_DASK_SCHEDULER=tls://dask-scheduler:8786
        start --no-deps dask-scheduler dask-worker
    fi
    remember COMPOSE_PROFILES
    remember ZKP_DASK_WORKERS
    remember ZKP_LEDGER_DASK_SCHEDULER
    # Nodes are replaced only if their setting changes, and one at a time.
    update_services "${nodes[@]}"
    [ "$1" != 0 ] || compose --profile dask rm --stop --force dask-worker dask-scheduler
}

resume_stack() { # after a restore has failed
    if [ "$restore_status" != 1 ]; then
        echo "The database stays stopped, because its data may be half replaced. Run this restore again." >&2
    elif [ "${#running[@]}" -gt 0 ]; then
        echo "Starting the ledger again with its previous data." >&2
        compose up --detach --no-deps --no-recreate "${running[@]}"
    fi
}

locate_backup() { # a location; sets the options that mount it, and its name in the container
    local folder=$1
    backup_mount=() backup_source=$1
    if [[ $1 == s3://* ]]; then
        [ -n "${S3_ENDPOINT:-}" ] || fail "Export S3_ENDPOINT, S3_BUCKET, S3_ACCESS_KEY and S3_SECRET_KEY to restore from S3."
    elif [[ ${1%/} != "$own_backups" || (-n $has_location && -d $own_backups/pgbackrest) ]]; then
        [[ $folder == /* ]] || folder=$caller/$folder
        [ -d "$folder" ] || fail "There is no folder $1 on this server. Name a backup folder, or s3://BUCKET."
        [[ $folder != *:* ]] || fail "Docker cannot mount $folder, because its path has a colon."
        backup_source=/opt/zkp-ledger/restore
        backup_mount=(--volume "$folder:$backup_source:ro,z")
    fi
}

locate_wal() { # sets the options that mount the folder of --wal-from, and passes its name in the container on
    local folder=$wal_from
    wal_mount=()
    [ -n "$wal_from" ] || return 0
    if [[ $wal_from != /opt/zkp-ledger/* || -d $wal_from ]]; then
        [[ $folder == /* ]] || folder=$caller/$folder
        [ -d "$folder" ] || fail "There is no folder $wal_from on this server. Copy a server's pg_wal to it; see Missing entries in docs/deployment.md."
        [[ $folder != *:* ]] || fail "Docker cannot mount $folder, because its path has a colon."
        wal_mount=(--volume "$folder:/opt/zkp-ledger/wal:ro,z")
        folder=/opt/zkp-ledger/wal
    fi
    restore_options+=("--wal-from=$folder")
}

on_backup() { # check-backup or restore, and a location
    locate_backup "$2"
    [ "$backup_source" = "$2" ] || echo "Reading $2 as $backup_source, with uid 1001."
    once "${backup_mount[@]}" "${wal_mount[@]}" postgres-primary "$1" "${restore_options[@]}" "--restore-from=$backup_source"
}

try_backup() {
    local status=0
    trial_output=$(on_backup check-backup "$1" 2>&1) || status=$?
    echo "$trial_output"
    return "$status"
}

read_server() { once "$1" read-server; }

prepare_restore() { # with the new images, which become `latest` only if a backup passes
    local services locations=("$own_backups" ${S3_BUCKET:+"s3://$S3_BUCKET"})
    local -x ZKP_IMAGE_TAG=checked
    [ -z "$has_location" ] || locations=("$restore_from")
    services=$(compose ps --services)
    mapfile -t running < <(grep -E '^(zkp-ledger|postgres)-' <<<"$services")
    [[ -n $only_list && ${#running[@]} -gt 0 ]] || prepare
    start --no-deps --no-recreate etcd-1 etcd-2 etcd-3
    read_servers read_server postgres-primary postgres-standby postgres-standby-2
    if [[ ${#running[@]} -gt 0 || -z $has_location || -n $only_list$longest_server ]]; then choose_backup try_backup "${locations[@]}"; fi
}

stop_ledger() { # the nodes first, so that the archive gets their last entries
    local service nodes=() servers=()
    for service in "${running[@]}"; do
        if [[ $service == postgres-* ]]; then servers+=("$service"); else nodes+=("$service"); fi
    done
    [ "${#nodes[@]}" = 0 ] || compose stop "${nodes[@]}"
    [ "${#servers[@]}" -gt 0 ] || return 0
    once postgres-primary archive-wal
    compose stop "${servers[@]}"
}

restore() {
    local service
    [ -z "$has_location" ] || locate_backup "$restore_from"
    locate_wal
    confirm_secrets
    preflight
    tool authority >/dev/null || fail "The backup needs the secrets it was made with: ./deploy.sh import-secrets < ledger-secrets.json"
    prepare_restore
    begin_update
    restore_status=1 # the exit code with which a restore says that it has changed nothing
    trap resume_stack EXIT
    stop_ledger
    restore_status=unknown
    on_backup restore "$restore_from" || { restore_status=$? && fail "The restore failed."; }
    for service in postgres-standby postgres-standby-2; do once "$service" set-aside; done
    trap - EXIT
    save_options
    start postgres-primary
    for _ in {1..150}; do
        if compose exec -T postgres-primary patronictl -c /tmp/etc/patroni.yml dsn >/dev/null 2>&1; then
            up
            return
        fi
        sleep 2
    done
    fail "The restored server did not become the primary. See: ./deploy.sh compose logs postgres-primary"
}

import_secrets() {
    local passphrase
    local -x ZKP_IMAGE_TAG=candidate
    compose build setup </dev/null
    passphrase=$(setup import-secrets)
    [ -n "$passphrase" ] || return 0
    [ "${stored[BACKUP_PASSPHRASE]:-$passphrase}" = "$passphrase" ] || fail "This server has another BACKUP_PASSPHRASE, and keeps it."
    BACKUP_PASSPHRASE=$passphrase remember BACKUP_PASSPHRASE
    echo "Stored BACKUP_PASSPHRASE in .env."
}

command=${1:-up}
if [[ $command == --unset* || $command == --yes ]]; then command=up; elif [ $# -gt 0 ]; then shift; fi
case $command in
    add-secondary | remove-secondary | status | export-secrets | import-secrets | down)
        [ $# = 0 ] || fail "$command takes no arguments." ;;
    up | check) read_arguments no "$@" ;;
    rollback) read_rollback_arguments "$@" ;;
    restore) read_arguments yes "$@" ;;
    token | zkp | compose | workers | kubernetes) ;;
    help | -h | --help) usage; exit ;;
    *) usage >&2; exit 2 ;;
esac
[ "$command" = kubernetes ] || find_compose </dev/null
# What an emergency needs works without secrets, and whatever is wrong with the settings.
if is_among "$command" status token zkp rollback || [[ $command == compose && ${1:-} =~ ^(logs|ps|top|exec)$ ]]; then
    report
    for name in "${secrets[@]}"; do export "$name=unused"; done
elif [ "$command" != kubernetes ]; then
    check </dev/null
fi
case $command in
    up)
        confirm_secrets
        preflight
        begin_update
        trap offer_rollback EXIT
        save_options
        prepare
        require_database
        up
        ;;
    check)
        describe_options "${stack_options[@]}"
        describe_secrets
        preflight
        echo "All prerequisites are met."
        ;;
    rollback) rollback ;;
    add-secondary) save_options; add_secondary ;;
    remove-secondary) remove_secondary ;;
    workers) save_options; workers "$@" ;;
    restore) restore ;;
    status) compose ps --all ;;
    token) on_a_node zkp token "$@" ;;
    zkp) on_a_node zkp "$@" ;;
    export-secrets) protect_output; without_secrets setup export-secrets ;;
    import-secrets) without_secrets import_secrets ;;
    compose) describe_secrets; compose "$@" ;;
    down) save_options; without_secrets compose down ;; # the containers may be all that has the settings
    kubernetes) kubernetes "$@" ;;
esac
