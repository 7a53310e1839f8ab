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
  restore OPTIONS     Restore the database: --restore-from=LOCATION [--to-time TIME]
  status              List the services and their health
  token SUBJECT ...   Issue a JWT; takes the options of `zkp token`
  zkp ...             Run a `zkp` command with the settings of a node, such as `zkp keys list`
  export-secrets      Print the generated keys and passwords; keep them with your backups
  import-secrets      Read them from standard input on a new server, before `up`
  compose ...         Run Docker Compose on the stack, such as `compose logs -f`
  down                Stop the stack and keep its data

On the Kubernetes cluster of the current kubectl context.
  kubernetes          Apply k8s/. ZKP_REGISTRY names the registry that holds the images.
                      ZKP_DASK_WORKERS=MIN-MAX adds Dask workers with an autoscaler; 0 removes them.
TEXT
}

cd "$(dirname "$0")"
readonly stack=docker-compose.production.yml secondaries=docker-compose.secondaries.yml
problems=()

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

check_options() {
    local name
    if [ -n "${S3_ENDPOINT:-}${S3_BUCKET:-}" ]; then
        for name in S3_ENDPOINT S3_BUCKET S3_ACCESS_KEY S3_SECRET_KEY; do
            [ -n "${!name:-}" ] || problems+=("$name is not set, and backups to S3 need it.")
        done
    fi
    if [ -e certs/server.crt ] || [ -e certs/server.key ]; then
        for name in certs/server.crt certs/server.key; do
            [ -r "$name" ] || problems+=("$name is missing or unreadable. Your own certificate needs both files.")
        done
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

check() {
    check_secrets
    check_options
    command -v docker >/dev/null || problems+=("Docker is not installed. See https://docs.docker.com/engine/install/")
    find_compose
    report
    compose config --quiet || fail "The Compose files are not valid; the message above says why."
    docker info >/dev/null 2>&1 \
        || fail "The Docker engine does not answer. Start it (systemctl start docker), and check that this user may use it."
}

setup() { compose run --rm --no-deps -T setup "$@"; }
on_a_node() { compose exec -T zkp-ledger-primary zkp-container "$@"; }

start() {
    compose up --detach --wait --wait-timeout 600 "$@" \
        || fail "A service did not become healthy. See: ./deploy.sh status, and ./deploy.sh compose logs SERVICE"
}

up() {
    local service
    compose build setup zkp-ledger-primary
    # The containers have their own user, and read only this folder of the checkout.
    chmod a+rx config && chmod a+r config/production.toml
    [ ! -e certs/server.crt ] || cat certs/server.crt <(echo) certs/server.key | setup import-certificate
    setup setup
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

remember() { # a variable, in the file that Compose reads by itself
    local others
    others=$(grep -v "^$1=" .env 2>/dev/null || true)
    printf '%s\n' ${others:+"$others"} "$1=${!1}" >.env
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

restore() {
    local service users
    [[ " $*" == *" --restore-from"* ]] || fail "Name the backup: --restore-from=/opt/zkp-ledger/backups or --restore-from=s3://BUCKET"
    compose build setup zkp-ledger-primary
    setup authority >/dev/null || fail "The backup needs the secrets it was made with: ./deploy.sh import-secrets < ledger-secrets.json"
    start etcd-1 etcd-2 etcd-3
    mapfile -t users < <(compose config --services | grep -E '^(zkp-ledger|postgres)-')
    compose stop "${users[@]}"
    compose run --rm --no-deps -T postgres-primary restore "$@"
    for service in postgres-standby postgres-standby-2; do compose run --rm --no-deps -T "$service" set-aside; done
    # An empty standby would create a new database, unless the restored server leads already.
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

# Values go through a pipe, because other users can read a command line.
put_secret() { # name, then pairs of key and value
    {
        printf '{"apiVersion": "v1", "kind": "Secret", "metadata": {"name": "%s"}, "type": "%s", "data": {' "$1" "${type:-Opaque}"
        shift
        while [ $# -gt 0 ]; do
            printf '"%s": "%s"' "$1" "$(printf %s "$2" | base64 | tr -d '\n')"
            shift 2
            [ $# = 0 ] || printf ,
        done
        echo '}}'
    } | apply
}

apply() { kubectl apply --namespace zkp-ledger --server-side --force-conflicts -f -; }

kubernetes() {
    local minor file password replicas scaling workers files=(k8s/*.yaml)
    check_options
    if ! [[ ${ZKP_DASK_WORKERS:-0} =~ ^(0|([1-9][0-9]*)(-([1-9][0-9]*))?)$ ]] ||
        ((${BASH_REMATCH[2]:-0} > ${BASH_REMATCH[4]:-${BASH_REMATCH[2]:-0}})); then
        problems+=("ZKP_DASK_WORKERS is not a number or a rising range, such as 4 or 2-10.")
    fi
    [ -z "${DB_PASSWORD:-}${JWT_SECRET:-}${GRAFANA_ADMIN_PASSWORD:-}" ] || check_secrets
    command -v kubectl >/dev/null || problems+=("kubectl is not installed. See https://kubernetes.io/docs/tasks/tools/")
    report
    kubectl config current-context >/dev/null 2>&1 || fail "kubectl has no current context. Choose one: kubectl config use-context NAME"
    minor=$(kubectl get --raw /version | sed -n 's/.*"minor": *"\([0-9]*\).*/\1/p') \
        || fail "The Kubernetes cluster does not answer. Check: kubectl cluster-info"
    [ "$minor" -ge 28 ] || fail "The cluster runs Kubernetes 1.$minor, and the ledger needs 1.28 or newer."

    kubectl apply -f k8s/00-namespace.yaml
    if [ -n "${DB_PASSWORD:-}" ]; then
        password=$(printf %s "$DB_PASSWORD" | od -An -v -tx1 | tr -d ' \n' | sed 's/../%&/g')
        put_secret zkp-ledger-secrets database-url "postgresql://zkp_ledger:$password@postgres/zkp_ledger" jwt-secret "$JWT_SECRET"
        put_secret zkp-ledger-grafana admin-password "$GRAFANA_ADMIN_PASSWORD"
    fi
    if [ -e certs/server.crt ]; then
        type=kubernetes.io/tls put_secret zkp-ledger-tls tls.crt "$(cat certs/server.crt)" tls.key "$(cat certs/server.key)"
    fi
    local name options=()
    for name in ZKP_PUBLIC_NAME S3_ENDPOINT S3_BUCKET S3_REGION S3_ACCESS_KEY S3_SECRET_KEY SLACK_WEBHOOK_URL PAGERDUTY_ROUTING_KEY; do
        [ -z "${!name:-}" ] || options+=("$name" "${!name}")
    done
    [ "${#options[@]}" = 0 ] || put_secret zkp-ledger-options "${options[@]}"
    kubectl create configmap zkp-ledger-config --from-file config/production.toml --dry-run=client -o yaml | apply
    # A job cannot be changed, and running this one again changes nothing that exists.
    kubectl delete job setup --namespace zkp-ledger --ignore-not-found
    replicas=$(kubectl get deployment zkp-ledger-secondary --namespace zkp-ledger --ignore-not-found -o 'jsonpath={.spec.replicas}')
    # A Dask cluster that exists is always updated, because its workers must have the nodes' version.
    scaling=$(kubectl get hpa dask-worker --namespace zkp-ledger --ignore-not-found -o 'jsonpath={.spec.minReplicas}-{.spec.maxReplicas}')
    workers=${ZKP_DASK_WORKERS:-${scaling:-0}}
    if [ "$workers" != 0 ]; then
        files=(k8s/dask/*.yaml "${files[@]}") # first, so that new nodes find its address
    elif [ -n "$scaling" ]; then
        kubectl delete --ignore-not-found -f k8s/dask/
    fi
    for file in "${files[@]}"; do
        echo ---
        sed -e "s|image: zkp-dataset-ledger\(.*\):latest|image: ${ZKP_REGISTRY:+$ZKP_REGISTRY/}zkp-dataset-ledger\1:${ZKP_TAG:-latest}|" \
            -e "s/^  minReplicas: .*/  minReplicas: ${workers%-*}/; s/^  maxReplicas: .*/  maxReplicas: ${workers#*-}/" "$file" |
            if [[ -n $replicas && $file == *secondary.yaml ]]; then sed "s/^  replicas: .*/  replicas: $replicas/"; else cat; fi
    done | kubectl apply -f -
    # Nodes read their settings when they start, and the Dask cluster may have come or gone.
    if [[ -n $replicas && (-z $scaling && $workers != 0 || -n $scaling && $workers == 0) ]]; then
        kubectl rollout restart deployment zkp-ledger-primary zkp-ledger-secondary --namespace zkp-ledger
    fi
    echo "Applied. Watch it start with: kubectl get pods --namespace zkp-ledger --watch"
}

command=${1:-up}
[ $# = 0 ] || shift
case $command in
    up | check | add-secondary | remove-secondary | status | export-secrets | import-secrets | down | kubernetes)
        [ $# = 0 ] || fail "$command takes no arguments." ;;
    token | zkp | compose | restore | workers) ;;
    help | -h | --help) usage; exit ;;
    *) usage >&2; exit 2 ;;
esac
[ "$command" = kubernetes ] || check
case $command in
    up) up ;;
    check) echo "All prerequisites are met." ;;
    add-secondary) add_secondary ;;
    remove-secondary) remove_secondary ;;
    workers) workers "$@" ;;
    restore) restore "$@" ;;
    status) compose ps --all ;;
    token) on_a_node zkp token "$@" ;;
    zkp) on_a_node zkp "$@" ;;
    export-secrets) setup export-secrets ;;
    import-secrets) compose build setup </dev/null; setup import-secrets ;;
    compose) compose "$@" ;;
    down) compose down ;;
    kubernetes) kubernetes ;;
esac
