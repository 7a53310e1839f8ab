#!/usr/bin/env bash
# Deploys the ledger with containers. Every command can be run again safely. See docs/deployment.md.
set -euo pipefail

usage() {
    cat <<'TEXT'
Usage: ./deploy.sh [COMMAND]

On one server, with Docker Compose. Export DB_PASSWORD, JWT_SECRET and GRAFANA_ADMIN_PASSWORD first.
  up                  Build the images, then start or update the stack (the default)
  check               Only check the prerequisites
  add-secondary       Start one more node
  remove-secondary    Remove the node that was added last
  workers NUMBER      Prove large jobs on this many Dask workers; 0 removes the Dask cluster
  restore OPTIONS     Restore the database: --restore-from=FOLDER|s3://BUCKET [--to-time TIME] [--backup LABEL] [--timeline N]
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
  kubernetes restore --restore-from=s3://BUCKET|pvc://CLAIM [--to-time TIME] [--backup LABEL] [--timeline N]
  kubernetes export-secrets | import-secrets

Optional variables, such as S3_BUCKET or SLACK_WEBHOOK_URL, are kept once they are given.
To remove one, add --unset NAME to `up` or `kubernetes`.
TEXT
}

readonly caller=$PWD
cd "$(dirname "$0")"
readonly stack=docker-compose.production.yml secondaries=docker-compose.secondaries.yml
problems=()
# shellcheck source=scripts/deploy/options.sh
source scripts/deploy/options.sh
# shellcheck source=scripts/deploy/kubernetes.sh
source scripts/deploy/kubernetes.sh
readonly -a stack_options=("${common_options[@]}" "${compose_options[@]}" COMPOSE_PROFILES ZKP_DASK_WORKERS ZKP_LEDGER_DASK_SCHEDULER)
declare -A in_file=() # the variables that .env has

fail() { echo "Error: $1" >&2; exit 1; }

report() { # all problems at once, so that one run shows everything that is missing
    [ "${#problems[@]}" -gt 0 ] || return 0
    printf 'Error: %s\n' "${problems[@]}" >&2
    exit 1
}

check_secrets() {
    local name
    for name in DB_PASSWORD JWT_SECRET GRAFANA_ADMIN_PASSWORD; do
        [ -n "${!name:-}" ] || problems+=("$name is not set. For a new deployment: export $name=\$(openssl rand -hex 32)")
    done
    if [ -n "${JWT_SECRET:-}" ] && [ "${#JWT_SECRET}" -lt 32 ]; then
        problems+=("JWT_SECRET has ${#JWT_SECRET} characters and needs at least 32. Make one with: openssl rand -hex 32")
    fi
}

find_compose() {
    local version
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
    local files=(-f "$stack")
    [ ! -e "$secondaries" ] || files+=(-f "$secondaries")
    "${program[@]}" "${files[@]}" "$@"
}

read_env_file() {
    local line value
    [ -e .env ] || return 0
    [ -r .env ] || fail ".env holds this deployment's settings, and this user cannot read it."
    while IFS= read -r line || [ -n "$line" ]; do
        [[ $line =~ ^(export +)?([A-Z0-9_]+)=(.+)$ ]] || continue
        value=${BASH_REMATCH[3]}
        case $value in
            \'*\') value=${value:1:-1} ;;
            \"*\") value=${value:1:-1} && value=${value//'\"'/'"'} && value=${value//'$$'/'$'} && value=${value//\\\\/\\} ;;
        esac
        stored[${BASH_REMATCH[2]}]=$value in_file[${BASH_REMATCH[2]}]=yes
    done <.env
}

# Containers that Compose alone, or an older deploy.sh, has started have settings that .env lacks.
read_containers() {
    local containers lines name value
    mapfile -t containers < <(compose ps --all --quiet setup postgres-primary alertmanager zkp-ledger-primary 2>/dev/null)
    [ "${#containers[@]}" -gt 0 ] || return 0
    lines=$(docker inspect --format '{{range .Config.Env}}{{println .}}{{end}}' "${containers[@]}")
    value=$(compose port nginx 8443 2>/dev/null | head -n 1) || true
    value=${value#0.0.0.0:}
    [[ ! $value =~ ^([0-9.]+:)?[1-9][0-9]*$ || $value == 443 ]] || lines+=$'\n'"ZKP_HTTPS_PORT=$value"
    while IFS= read -r value; do
        name=${value%%=*}
        if [[ $value == ?*=?* ]] && is_among "$name" "${stack_options[@]}"; then stored[$name]=${stored[$name]:-${value#*=}}; fi
    done <<<"$lines"
}

check() {
    local name port
    check_secrets
    command -v docker >/dev/null || problems+=("Docker is not installed. See https://docs.docker.com/engine/install/")
    find_compose
    read_env_file
    [ "${#problems[@]}" -gt 0 ] || read_containers
    merge_options "${stack_options[@]}"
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
    compose config --quiet || fail "The Compose files are not valid; the message above says why."
    docker info >/dev/null 2>&1 \
        || fail "The Docker engine does not answer. Start it (systemctl start docker), and check that this user may use it."
}

remember() { # a variable, in the file that Compose reads by itself; one that is not set is removed
    local others value=${!1:-}
    others=$(grep -Ev "^(export +)?$1=" .env 2>/dev/null || true)
    if [[ $value == *[![:alnum:]_./:@+-]* ]]; then
        value=${value//\\/\\\\} && value=${value//'$'/'$$'} && value=\"${value//'"'/'\"'}\"
    fi
    (umask 077 && printf '%s\n' ${others:+"$others"} ${!1+"$1=$value"} >.env.new)
    mv .env.new .env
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
on_a_node() { compose exec -T zkp-ledger-primary zkp-container "$@"; }

start() {
    compose up --detach --wait --wait-timeout 600 "$@" \
        || fail "A service did not become healthy. See: ./deploy.sh status, and ./deploy.sh compose logs SERVICE"
}

# A new database could not be backed up beside another one's backups. With imported secrets, it would also fork the log.
refuse_new_database() {
    local service answer
    for service in postgres-primary postgres-standby postgres-standby-2; do
        answer=$(once "$service" needs-restore </dev/null)
        [ "$answer" = yes ] || return 0
    done
    fail "${ZKP_BACKUP_FOLDER:-./backups} has backups, but the stack has no database. Restore it with import-secrets and restore. For an empty ledger, move that folder away."
}

prepare() { # all that needs no service to stop
    compose build setup zkp-ledger-primary
    # The containers have their own user, and read only this folder of the checkout.
    chmod a+rx config && chmod a+r config/production.toml
    once backup-folder
    [ "$command" = restore ] || refuse_new_database # before new secrets are generated
    [ ! -e certs/server.crt ] || cat certs/server.crt <(echo) certs/server.key | setup import-certificate
    setup setup
}

up() {
    local service
    # Containers read their settings and certificates when they start, so a change must replace them.
    ZKP_REVISION=$({ cat config/production.toml; setup fingerprint; } | cksum | cut -d ' ' -f 1)
    export ZKP_REVISION
    remember ZKP_REVISION
    # One at a time, so that the others keep serving. Compose leaves an unchanged service alone.
    for service in $(compose ps --services --status running); do start --no-deps "$service"; done
    start
    mkdir -p certs
    setup authority >certs/authority.pem
    echo "The ledger runs at https://${ZKP_PUBLIC_NAME:-localhost}:${ZKP_HTTPS_PORT:-443}, and Grafana at http://localhost:3000."
    echo "Get a token:           ./deploy.sh token alice --role reader --role submitter"
    echo "Save the signing key:  ./deploy.sh export-secrets > ledger-secrets.json"
    [ -n "${S3_BUCKET:-}" ] || echo "Backups stay on this server until you set S3_ENDPOINT and S3_BUCKET."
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
    local service nodes
    [[ $* =~ ^(0|[1-9][0-9]*)$ ]] || fail "Give the number of workers, such as: ./deploy.sh workers 4"
    nodes=$(compose ps --services --status running | grep '^zkp-ledger-') || fail "No node is running. Run ./deploy.sh first."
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
    for service in $nodes; do start --no-deps "$service"; done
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

restore() {
    local service services folder=$restore_from mount=() own=/opt/zkp-ledger/backups
    if [[ $restore_from == s3://* ]]; then
        [ -n "${S3_ENDPOINT:-}" ] || fail "Export S3_ENDPOINT, S3_BUCKET, S3_ACCESS_KEY and S3_SECRET_KEY to restore from S3."
    elif [[ ${restore_from%/} != "$own" || -d $own/pgbackrest ]]; then # else it is the containers' name for their folder
        [[ $folder == /* ]] || folder=$caller/$folder
        [ -d "$folder" ] || fail "There is no folder $restore_from on this server. Name a backup folder, or s3://BUCKET."
        [[ $folder != *:* ]] || fail "Docker cannot mount $folder, because its path has a colon."
        restore_from=/opt/zkp-ledger/restore
        mount=(--volume "$folder:$restore_from:ro,z")
        echo "Reading $folder as $restore_from, with uid 1001."
    fi
    restore_options+=("--restore-from=$restore_from")
    compose build setup
    setup authority >/dev/null || fail "The backup needs the secrets it was made with: ./deploy.sh import-secrets < ledger-secrets.json"
    prepare
    services=$(compose ps --services)
    mapfile -t running < <(grep -E '^(zkp-ledger|postgres)-' <<<"$services")
    if [ "${#running[@]}" -gt 0 ]; then
        once "${mount[@]}" postgres-primary check-backup "${restore_options[@]}" || fail "The backup cannot be restored. Nothing was stopped."
    fi
    start --no-deps --no-recreate etcd-1 etcd-2 etcd-3
    restore_status=1 # the exit code with which a restore says that it has changed nothing
    trap resume_stack EXIT
    [ "${#running[@]}" = 0 ] || compose stop "${running[@]}"
    restore_status=unknown
    once "${mount[@]}" postgres-primary restore "${restore_options[@]}" || { restore_status=$? && fail "The restore failed."; }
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
    compose build setup </dev/null
    passphrase=$(setup import-secrets)
    [ -n "$passphrase" ] || return 0
    [ "${stored[BACKUP_PASSPHRASE]:-$passphrase}" = "$passphrase" ] || fail "This server has another BACKUP_PASSPHRASE, and keeps it."
    BACKUP_PASSPHRASE=$passphrase remember BACKUP_PASSPHRASE
    echo "Stored BACKUP_PASSPHRASE in .env."
}

command=${1:-up}
if [[ $command == --unset* ]]; then command=up; elif [ $# -gt 0 ]; then shift; fi
case $command in
    check | add-secondary | remove-secondary | status | export-secrets | import-secrets | down)
        [ $# = 0 ] || fail "$command takes no arguments." ;;
    up) read_arguments no "$@" ;;
    restore) read_arguments yes "$@" ;;
    token | zkp | compose | workers | kubernetes) ;;
    help | -h | --help) usage; exit ;;
    *) usage >&2; exit 2 ;;
esac
[ "$command" = kubernetes ] || check </dev/null
case $command in
    up) save_options; prepare; up ;;
    check) describe_options "${stack_options[@]}"; echo "All prerequisites are met." ;;
    add-secondary) save_options; add_secondary ;;
    remove-secondary) remove_secondary ;;
    workers) save_options; workers "$@" ;;
    restore) restore ;;
    status) compose ps --all ;;
    token) on_a_node zkp token "$@" ;;
    zkp) on_a_node zkp "$@" ;;
    export-secrets) setup export-secrets ;;
    import-secrets) import_secrets ;;
    compose) compose "$@" ;;
    down) save_options; compose down ;; # the containers may be all that has the settings
    kubernetes) kubernetes "$@" ;;
esac
