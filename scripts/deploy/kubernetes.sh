# shellcheck shell=bash disable=SC2154 # the arrays of options.sh
# Part of deploy.sh: its commands for Kubernetes.

readonly -a kubernetes_options=("${common_options[@]}" ZKP_REGISTRY ZKP_TAG)
revision=none dask_workers=0 size=standard regions=1 has_registry_secret=''

kube() { kubectl --namespace zkp-ledger "$@"; }
field() { kube get "$1" --ignore-not-found -o "jsonpath={$2}"; } # of an object; empty if that does not exist
apply() { kube apply --server-side --force-conflicts "$@" -f -; }
encoded() { printf %s "$1" | base64 | tr -d '\n'; }
image() { echo "${ZKP_REGISTRY:+$ZKP_REGISTRY/}$1:${ZKP_TAG:-latest}"; }

# Values go through a pipe, because other users can read a command line.
put_secret() { # name, then pairs of key and value
    {
        printf '{"apiVersion": "v1", "kind": "Secret", "metadata": {"name": "%s"}, "type": "%s", "data": {' "$1" "${type:-Opaque}"
        shift
        while [ $# -gt 0 ]; do
            printf '"%s": "%s"' "$1" "$(encoded "$2")"
            shift 2
            [ $# = 0 ] || printf ,
        done
        echo '}}'
    } | apply
}

check_cluster() {
    local minor
    if ! [[ ${ZKP_DASK_WORKERS:-0} =~ ^(0|([1-9][0-9]*)(-([1-9][0-9]*))?)$ ]] ||
        ((${BASH_REMATCH[2]:-0} > ${BASH_REMATCH[4]:-${BASH_REMATCH[2]:-0}})); then
        problems+=("ZKP_DASK_WORKERS is not a number or a rising range, such as 4 or 2-10.")
    fi
    [ -z "${DB_PASSWORD:-}${JWT_SECRET:-}${GRAFANA_ADMIN_PASSWORD:-}" ] || check_secrets
    [[ ${ZKP_ROLLOUT_SECONDS:-1} =~ ^[1-9][0-9]*$ ]] || problems+=("ZKP_ROLLOUT_SECONDS is not a positive number.")
    [[ ${ZKP_SIZE:-small} =~ ^(small|standard)$ ]] || problems+=("ZKP_SIZE is neither small nor standard.")
    [[ ${ZKP_REGIONS:-1} =~ ^[13]$ ]] \
        || problems+=("ZKP_REGIONS is neither 1 nor 3. With two regions, see Two regions in docs/deployment.md.")
    command -v kubectl >/dev/null || problems+=("kubectl is not installed. See https://kubernetes.io/docs/tasks/tools/")
    report
    kubectl config current-context >/dev/null 2>&1 || fail "kubectl has no current context. Choose one: kubectl config use-context NAME"
    minor=$(kubectl get --raw /version | sed -n 's/.*"minor": *"\([0-9]*\).*/\1/p') \
        || fail "The Kubernetes cluster does not answer. Check: kubectl cluster-info"
    [ "$minor" -ge 28 ] || fail "The cluster runs Kubernetes 1.$minor, and the ledger needs 1.28 or newer."
    has_registry_secret=$(field secret/zkp-ledger-registry .kind)
}

load_cluster_options() {
    local name value lines running
    # shellcheck disable=SC2016 # a Go template
    lines=$(kube get secret zkp-ledger-options --ignore-not-found -o 'go-template={{range $k, $v := .data}}{{$k}} {{$v}}{{"\n"}}{{end}}')
    while read -r name value; do [ -z "$name" ] || stored["$name"]=$(base64 -d <<<"$value"); done <<<"$lines"
    running=$(field deployment/zkp-ledger-primary '.spec.template.spec.containers[0].image')
    if [[ $running =~ ^((.+)/)?zkp-dataset-ledger:(.+)$ ]]; then
        stored[ZKP_REGISTRY]=${BASH_REMATCH[2]}
        [ "${BASH_REMATCH[3]}" = latest ] || stored[ZKP_TAG]=${BASH_REMATCH[3]}
    fi
    size=${ZKP_SIZE:-standard} regions=${ZKP_REGIONS:-1}
    if [ -n "$(field statefulset/postgres .kind)" ]; then
        size=$(field statefulset/postgres .metadata.labels.zkp-ledger/size)
        size=${size:-standard}
        [ "${ZKP_SIZE:-$size}" = "$size" ] \
            || problems+=("This ledger has the size $size, and Kubernetes cannot change the volumes of a stateful set. Run: unset ZKP_SIZE")
        regions=$(field statefulset/postgres '.spec.template.spec.containers[0].env[?(@.name=="ZKP_REGIONS")].value')
        regions=${regions:-1}
        [ "${ZKP_REGIONS:-$regions}" = "$regions" ] \
            || problems+=("This ledger was deployed with ZKP_REGIONS=$regions, and its volumes cannot move. Run: unset ZKP_REGIONS. To change it, restore a backup on a new cluster.")
    fi
    merge_options "${kubernetes_options[@]}"
    check_options
    [ "$regions" = 1 ] || check_regions
    report
}

check_regions() {
    local names
    if [ -z "${S3_BUCKET:-}" ]; then
        problems+=("With three regions, the backups must outlive any one. Export S3_ENDPOINT, S3_BUCKET, S3_ACCESS_KEY and S3_SECRET_KEY.")
    fi
    # Only at the first deployment: a later one may have to run while a region is lost.
    [ -z "$(field statefulset/postgres .kind)" ] || return 0
    names=$(kubectl get nodes -o 'jsonpath={range .items[*]}{.metadata.labels.topology\.kubernetes\.io/region}{"\n"}{end}' | sed '/^$/d' | sort -u)
    [ "$(wc -l <<<"$names")" -ge 3 ] \
        || problems+=("The machines are in fewer than three regions, so one region would hold etcd's majority. Give them the label topology.kubernetes.io/region, or run: unset ZKP_REGIONS")
    if [ "${S3_REPLICATED:-}" != true ] && grep -qxF -- "${S3_REGION:-us-east-1}" <<<"$names"; then
        problems+=("The bucket would be lost with the region ${S3_REGION:-us-east-1}. Choose one in another S3_REGION, or replicate it and export S3_REPLICATED=true.")
    fi
}

save_cluster_options() {
    local name data=''
    describe_options "${kubernetes_options[@]}"
    for name in "${common_options[@]}"; do
        case ${change[$name]:-} in
            Added | Changed) data+=", \"$name\": \"$(encoded "${!name}")\"" ;;
            Removed) data+=", \"$name\": null" ;;
        esac
    done
    [ -n "$data" ] || return 0
    [ -n "$(field secret/zkp-ledger-options .kind)" ] || kube create secret generic zkp-ledger-options
    # A patch, because applying would drop every key that it does not name.
    echo "{\"data\": {${data#, }}}" | kube patch secret zkp-ledger-options --type merge --patch-file /dev/stdin
}

sized() ( # prints a manifest for the deployment's size and regions
    components=''
    [ "$size" != small ] || components+=small,
    [ "$regions" = 1 ] || components+=regions,
    [[ -n $components && $1 =~ /(30-.*|claim\.yaml)$ ]] || exec cat "$1"
    overlay=$(mktemp -d)
    trap 'rm -r "$overlay"' EXIT
    cp -r k8s/small k8s/regions "$1" "$overlay"
    printf 'resources: [%s]\ncomponents: [%s]\n' "${1##*/}" "${components%,}" >"$overlay/kustomization.yaml"
    kubectl kustomize "$overlay"
)

render() { # a manifest, and optionally its number of replicas
    local mark=$revision pull_secret=''
    # A pod that names a pull secret gets none from its service account.
    [ -n "$has_registry_secret" ] || pull_secret='/imagePullSecrets:/{N;/zkp-ledger-registry/d;}'
    [[ $1 != *zkp-ledger-* || $dask_workers == 0 ]] || mark+=-dask # Nodes restart when the Dask cluster comes or goes.
    echo ---
    sized "$1" | sed -e "s|image: \(zkp-dataset-ledger.*\):latest|image: $(image '\1')|" -e "${2:+s/^  replicas: .*/  replicas: $2/}" \
        -e "s/^  minReplicas: .*/  minReplicas: ${dask_workers%-*}/; s/^  maxReplicas: .*/  maxReplicas: ${dask_workers#*-}/" \
        -e "s|zkp-ledger/revision: .*|zkp-ledger/revision: '$mark'|" -e "$pull_secret"
}

apply_settings() { # everything except the workloads
    local file password user=zkp_ledger database=zkp_ledger scaling files=(k8s/[12]*.yaml k8s/30-zkp-ledger-nodes.yaml)
    kubectl apply -f k8s/00-namespace.yaml
    if [ -n "${DB_PASSWORD:-}" ]; then
        password=$(printf %s "$DB_PASSWORD" | od -An -v -tx1 | tr -d ' \n' | sed 's/../%&/g')
        if [[ $(secret_value secrets database-url) =~ ://([[:alnum:]_-]+):.*@[^/]*(/([[:alnum:]_-]+))? ]]; then
            user=${BASH_REMATCH[1]} database=${BASH_REMATCH[3]:-$database}
        fi
        put_secret zkp-ledger-secrets database-url "postgresql://$user:$password@postgres/$database" jwt-secret "$JWT_SECRET"
        put_secret zkp-ledger-grafana admin-password "$GRAFANA_ADMIN_PASSWORD"
    fi
    if [ -e certs/server.crt ]; then
        type=kubernetes.io/tls put_secret zkp-ledger-tls tls.crt "$(cat certs/server.crt)" tls.key "$(cat certs/server.key)"
    fi
    [ -z "$unset_certificate" ] || kube delete secret zkp-ledger-tls --ignore-not-found # The job setup generates one.
    save_cluster_options
    # With a field manager of its own, so that a later `kubectl apply -f k8s/` keeps these settings.
    kubectl create configmap zkp-ledger-config --from-file config/production.toml --dry-run=client -o yaml | apply --field-manager=deploy.sh
    # A job cannot be changed, and running this one again changes nothing that exists.
    kube delete job setup --ignore-not-found
    # A Dask cluster that exists is always updated, because its workers must have the nodes' version.
    scaling=$(field hpa/dask-worker '.spec.minReplicas}-{.spec.maxReplicas')
    dask_workers=${ZKP_DASK_WORKERS:-${scaling:-0}}
    if [ "$dask_workers" != 0 ]; then
        files+=(k8s/dask/[12]*.yaml)
    elif [ -n "$scaling" ]; then
        kubectl delete --ignore-not-found -f k8s/dask/
    fi
    for file in "${files[@]}"; do render "$file"; done | kubectl apply -f -
}

apply_stopped_cluster() { # no database server and no node starts
    local file files=(k8s/30-*.yaml)
    apply_settings
    [ "$dask_workers" = 0 ] || files+=(k8s/dask/30-*.yaml)
    for file in "${files[@]}"; do
        # The nodes keep their number, because a listing or a refused restore must stop nothing.
        case $file in
            *postgres.yaml) render "$file" 0 ;;
            *primary.yaml) render "$file" "${counts[1]}" ;;
            *secondary.yaml) render "$file" "${counts[2]}" ;;
            *) render "$file" ;;
        esac
    done | kubectl apply -f -
}

# Runs a job of k8s/restore.
run_job() { # name; JSON members to add to its pod, and to its container; the container's arguments
    local name=$1 pod=$2 container=$3 arguments
    shift 3
    arguments=$(printf ', "%s"' "$name" "$@")
    container="{\"name\": \"restore\", \"image\": \"$(image zkp-dataset-ledger-services)\", \"args\": [${arguments#, }]$container}"
    kube delete job "$name" --ignore-not-found --cascade=foreground || return
    render "k8s/restore/$name.yaml" | kube patch --local -f - -o yaml \
        --patch "{\"spec\": {\"suspend\": false, \"template\": {\"spec\": {\"containers\": [$container]$pod}}}}" | kube create -f - || return
    wait_for_job "$name"
}

# Prints the job's log, keeps it in job_log, and sets job_status to its exit code; to 1 if it never started.
wait_for_job() {
    local name=$1 state started='' deadline=$((SECONDS + 600))
    job_status=unknown job_log=''
    while true; do
        state=$(kube get pods --selector "job-name=$name" \
            -o 'jsonpath={.items[*].status.phase}:{.items[*].status.containerStatuses[0].state.terminated.exitCode}') || state=Unknown
        case $state in
            Succeeded:* | Failed:*) break ;;
            Pending:* | :)
                [ "$SECONDS" -lt "$deadline" ] || break
                [[ ! $(kube get pods --selector "job-name=$name" -o 'jsonpath={..waiting.reason}') =~ ImagePullBackOff|InvalidImageName ]] || break
                ;;
            *) deadline=$((SECONDS + 60)) started=yes ;;
        esac
        sleep 1
    done
    if [[ $state == Pending:* || $state == : ]]; then
        kube describe pods --selector "job-name=$name" >&2
        kube delete job "$name" --cascade=foreground
        [ -n "$started" ] || job_status=1
    else
        job_log=$(kube logs "job/$name") || true
        [ -z "$job_log" ] || echo "$job_log"
        job_status=${state#*:}
    fi
}

claim_volume() { echo "{\"name\": \"$1\", \"persistentVolumeClaim\": {\"claimName\": \"$2\"}}"; }

scale() { # the numbers of database servers, primary nodes and secondary nodes
    kube scale statefulset postgres --replicas="$1"
    kube scale deployment zkp-ledger-primary --replicas="$2"
    kube scale deployment zkp-ledger-secondary --replicas="$3"
}

resume_cluster() { # after a restore has failed
    if [ "$job_status" != 1 ]; then
        scale 0 "${counts[@]:1}"
        echo "PostgreSQL stays stopped, because its data may be half replaced. Run this restore again." >&2
    elif [ "${counts[0]}" = 0 ]; then
        scale "${counts[@]}"
        echo "PostgreSQL was not running, and stays stopped. Correct the cause, and run this restore again." >&2
    else
        scale "${counts[@]}"
        echo "The ledger starts again with its previous data." >&2
    fi
}

locate_cluster_backup() { # a location; sets its caller's source, volume, mount, server and machine
    local claim=${1#pvc://}
    source=$1 volume='' mount='' server=0 machine=''
    [[ "$1 ${restore_options[*]}" =~ ^[[:alnum:]\ _./:=+-]+$ ]] || fail "An option of the restore has a character that no location, time or label has."
    case $1 in
        s3://?*)
            [ -n "${S3_ENDPOINT:-}" ] || fail "Export S3_ENDPOINT, S3_BUCKET, S3_ACCESS_KEY and S3_SECRET_KEY to restore from S3."
            return
            ;;
        pvc://?*) source=$own_backups ;;
        *) fail "On Kubernetes, LOCATION is s3://BUCKET or a volume claim, such as pvc://backups-postgres-0." ;;
    esac
    [ -n "$(field "pvc/$claim" .kind)" ] || fail "There is no volume claim $claim. See: kubectl --namespace zkp-ledger get pvc"
    volume=$(claim_volume backups "$claim")
    mount=", \"volumeMounts\": [{\"name\": \"backups\", \"mountPath\": \"$source\", \"readOnly\": true}]"
    if [[ $claim =~ ^backups-postgres-([0-2])$ ]]; then
        # A volume belongs to one zone, and is attached to one machine: those of its server.
        server=${BASH_REMATCH[1]}
        machine=$(field "pod/postgres-$server" .spec.nodeName)
    fi
}

try_cluster_backup() {
    local source volume mount server machine
    locate_cluster_backup "$1"
    run_job check-backup "${volume:+, \"volumes\": [$volume]}${machine:+, \"nodeName\": \"$machine\"}" "$mount" \
        "${restore_options[@]}" "--restore-from=$source" || return
    [ "$job_status" = 0 ] || return
    trial_output=$job_log
    [[ $job_log == *Restorable:* ]] \
        || fail "The trial did not compare the backup with what was signed, as older images cannot. Nothing was stopped. Export the ZKP_TAG of this checkout's images, and restore again."
}

read_pod() { # a server; one that does not answer is read from its volume
    local machine
    [ -n "$(field "pvc/data-$1" .kind)" ] || return 0
    ! kube exec "$1" -- zkp-container read-server 2>/dev/null || return 0
    machine=$(field "pod/$1" .spec.nodeName)
    run_job read-server ", \"volumes\": [$(claim_volume data "data-$1")]${machine:+, \"nodeName\": \"$machine\"}" '' --only-volume || return
    [ "$job_status" = 0 ]
}

stop_cluster() { # the nodes first, so that the archive gets their last entries
    kube scale deployment zkp-ledger-primary --replicas=0
    kube scale deployment zkp-ledger-secondary --replicas=0
    kube wait pods --for=delete --timeout=300s --selector app.kubernetes.io/component=node
    [ "${counts[0]}" = 0 ] || (run_job archive-wal '' '') # The subshell keeps job_status: no data has changed yet.
    kube scale statefulset postgres --replicas=0
    kube wait pods --for=delete --timeout=300s --selector app.kubernetes.io/name=postgres
}

restore_cluster() {
    local name number claim source volume mount server machine locations=()
    [ -n "$(field secret/zkp-ledger-authority .kind)" ] \
        || fail "The backup needs the secrets it was made with: ./deploy.sh kubernetes import-secrets < ledger-secrets.yaml"
    if [ -n "$wal_from" ]; then
        [[ $restore_from == pvc://* && $wal_from == "$own_backups"/* ]] \
            || fail "On Kubernetes, a restore reads no folder of this machine. Copy the pg_wal into a server's backup volume as $own_backups/pg_wal, and add --restore-from=pvc://CLAIM --wal-from=$own_backups/pg_wal. See Missing entries in docs/deployment.md."
        restore_options+=("--wal-from=$wal_from")
    fi
    if [ -n "$has_location" ]; then
        locate_cluster_backup "$restore_from"
        locations=("$restore_from")
    else
        for claim in backups-postgres-{0,1,2}; do [ -z "$(field "pvc/$claim" .kind)" ] || locations+=("pvc://$claim"); done
        locations+=(${S3_BUCKET:+"s3://$S3_BUCKET"})
        [ "${#locations[@]}" -gt 0 ] || fail "This cluster has no backup volume and no S3_BUCKET. Name the backups with --restore-from."
    fi
    counts=()
    for name in statefulset/postgres deployment/zkp-ledger-{primary,secondary}; do
        number=$(field "$name" .spec.replicas)
        counts+=("${number:-0}")
    done
    # An empty database would sign with the same key, so on a new cluster none starts.
    if [ "${counts[0]}" = 0 ]; then
        find_rotated_cluster_secrets
        confirm_secrets
        preflight_cluster
        apply_stopped_cluster
    else
        save_cluster_options
    fi
    kube apply -f k8s/restore/network-policies.yaml

    read_servers read_pod postgres-{0,1,2}
    if [[ ${counts[0]} != 0 || -z $has_location || -n $only_list$longest_server ]]; then choose_backup try_cluster_backup "${locations[@]}"; fi
    locate_cluster_backup "$restore_from"
    restore_options+=("--restore-from=$source")
    job_status=1
    trap resume_cluster EXIT
    stop_cluster
    [ -n "$(field "pvc/data-postgres-$server" .kind)" ] || sized k8s/restore/claim.yaml | sed "s/postgres-0/postgres-$server/" | kube create -f -
    run_job restore ", \"volumes\": [$(claim_volume data "data-postgres-$server")${volume:+, $volume}]" "$mount" "${restore_options[@]}"
    [ "$job_status" = 0 ] || fail "The restore failed."
    trap 'job_status=unknown; resume_cluster' EXIT
    for number in 0 1 2; do
        claim=$(field "pvc/data-postgres-$number" .metadata.name)
        [[ $number != "$server" && -n $claim ]] || continue
        run_job set-aside ", \"volumes\": [$(claim_volume data "$claim")]" ''
        [ "$job_status" = 0 ] || fail "The previous data of postgres-$number cannot be set aside."
    done
    trap - EXIT
    scale 3 "$((counts[1] ? counts[1] : 1))" "$((counts[2] ? counts[2] : 2))"
    kube rollout status statefulset/postgres --timeout=1800s \
        || fail "The data is restored, but PostgreSQL is not ready yet. See: kubectl --namespace zkp-ledger logs postgres-$server"
    if ! kube rollout status deployment/zkp-ledger-primary --timeout=600s; then
        print_failure deployment/zkp-ledger-primary
        fail "The data is restored, but the first node is not ready. Correct the errors above, and run: $deploy"
    fi
    report_cluster
}

kubernetes() {
    deploy+=" kubernetes"
    case ${1:-} in
        export-secrets)
            check_cluster
            [ -n "$(field secret/zkp-ledger-authority .kind)" ] || fail "This cluster has no secrets yet. Wait for the job setup."
            protect_output
            kube get secret zkp-ledger-{authority,secrets,options} --ignore-not-found -o yaml
            ;;
        import-secrets)
            check_cluster
            [ -z "$(field secret/zkp-ledger-authority .kind)" ] \
                || fail "This cluster already has secrets, and replacing them would lose the key that signs its log. Import on a new cluster."
            kubectl apply -f k8s/00-namespace.yaml </dev/null
            kube create -f -
            ;;
        restore)
            read_arguments yes "${@:2}"
            check_cluster
            load_cluster_options
            restore_cluster
            ;;
        check)
            read_arguments no "${@:2}"
            check_cluster
            load_cluster_options
            describe_options "${kubernetes_options[@]}"
            find_rotated_cluster_secrets
            describe_secrets
            preflight_cluster
            ;;
        rollback)
            read_rollback_arguments "${@:2}"
            unset "${secrets[@]}"
            check_cluster
            rollback_cluster
            ;;
        *)
            read_arguments no "$@"
            check_cluster
            load_cluster_options
            find_rotated_cluster_secrets
            confirm_secrets
            preflight_cluster
            update_cluster
            ;;
    esac
}
