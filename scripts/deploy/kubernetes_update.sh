# shellcheck shell=bash disable=SC2154,SC2034 # the variables of options.sh and kubernetes.sh
# Part of deploy.sh: a checked update on Kubernetes, and the way back.
#
# A snapshot has a line for each object: its name, and its data or its pod template as JSON. The secret
# zkp-ledger-unfinished holds the snapshot from before an update until that succeeds, and zkp-ledger-previous afterwards.

readonly -a workloads=( # in the order in which they start
    statefulset/{etcd,postgres} deployment/{valkey,dask-scheduler,dask-worker,zkp-ledger-secondary,zkp-ledger-primary,nginx}
    statefulset/{prometheus,alertmanager,grafana} deployment/jaeger
)
readonly -a setting_objects=(configmap/zkp-ledger-config secret/zkp-ledger-{secrets,options,grafana})

secret_value() { field "secret/zkp-ledger-$1" ".data.$2" | base64 -d; }

password_in() { # a database URL
    local password=${1#*://*:}
    password=${password%@*}
    password=${password//\\/\\\\}
    printf %b "${password//%/\\x}"
}

find_rotated_cluster_secrets() {
    local name
    local -A deployed
    deployed[DB_PASSWORD]=$(password_in "$(secret_value secrets database-url)")
    deployed[JWT_SECRET]=$(secret_value secrets jwt-secret)
    deployed[GRAFANA_ADMIN_PASSWORD]=$(secret_value grafana admin-password)
    for name in "${secrets[@]}"; do
        [[ -z ${!name:-} || -z ${deployed[$name]} || ${!name} == "${deployed[$name]}" ]] || rotated+=("$name")
    done
    replaced_jwt_secret=${deployed[JWT_SECRET]}
}

preflight_cluster() {
    local name values=(production.toml "$(cat config/production.toml)" ZKP_CERTIFICATE "$(new_certificate)")
    for name in "${common_options[@]}" "${secrets[@]}"; do values+=("$name" "${!name:-}"); done
    kubectl apply -f k8s/00-namespace.yaml
    trap 'kube delete secret zkp-ledger-candidate --ignore-not-found' EXIT
    put_secret zkp-ledger-candidate "${values[@]}"
    kube delete job preflight --ignore-not-found --cascade=foreground
    render k8s/update/preflight.yaml | kube create -f -
    wait_for_job preflight
    [ "$job_status" = 0 ] || fail "The images or the settings did not pass the check. Nothing was changed."
    kube delete secret zkp-ledger-candidate
    trap - EXIT
}

snapshot() { # further objects
    kube get "${setting_objects[@]}" "$@" "${workloads[@]}" --ignore-not-found \
        -o 'jsonpath={range .items[*]}{.kind}/{.metadata.name} {.data}{.spec.template}{"\n"}{end}'
}

unready_pods() { # workload
    kube get pods --selector "app.kubernetes.io/name=${1#*/}" \
        -o 'jsonpath={range .items[*]}{.metadata.name} {.status.phase} {.status.conditions[?(@.type=="Ready")].status} {.metadata.deletionTimestamp}{"\n"}{end}' |
        sed -En 's/ (Pending|Running) (False|Unknown)? $//p' # not those that were evicted, or are being deleted
}

print_failure() { # workload
    local pod
    for pod in $(unready_pods "$1"); do
        kube get pod "$pod" || true
        kube logs "$pod" --tail=2000 | print_errors || true
    done >&2
}

set_strategy() { kube patch "$1" --type merge --patch "{\"spec\": {\"updateStrategy\": {\"type\": \"$2\", \"rollingUpdate\": null}}}"; }

pod_state() { kube exec "$1" -- zkp-container database-state; }

# Servers with too little data wait for an operator, while the rollout would wait for them or for the nodes.
require_cluster_database() { # the workload that was just changed
    local limit=$((SECONDS + 180)) deadline=''
    [[ $1 == */postgres || $1 == */zkp-ledger-* ]] || return 0
    while [[ $SECONDS -lt $limit && $(field "$1" .status.readyReplicas) != "$(field "$1" .spec.replicas)" ]]; do
        survey_database pod_state postgres-{0,1,2}
        [ "$database_verdict" != able ] || return 0
        if [ "$database_verdict" = stuck ]; then
            deadline=${deadline:-$((SECONDS + database_patience))}
            [ "$SECONDS" -lt "$deadline" ] || refuse_lost_database
        fi
        sleep 1
    done
}

update_workload() { # workload, then the function that changes it
    local unready timeout=--timeout=${ZKP_ROLLOUT_SECONDS:-600}s
    if [[ $1 == statefulset/* ]] && mapfile -t unready < <(unready_pods "$1") && [ "${#unready[@]}" -gt 0 ]; then
        # A stateful set would replace its last pod first, even while another is down.
        set_strategy "$1" OnDelete || return
        "$2" "$1" || return
        kube wait "$1" "--for=jsonpath={.status.observedGeneration}=$(field "$1" .metadata.generation)" "$timeout" || return
        kube delete pod "${unready[@]}" --ignore-not-found || return
        require_cluster_database "$1"
        kube wait "$1" "--for=jsonpath={.status.readyReplicas}=$(field "$1" .spec.replicas)" "$timeout" || return
    else
        "$2" "$1" || return
        require_cluster_database "$1"
    fi
    [[ $1 != statefulset/* ]] || set_strategy "$1" RollingUpdate || return
    kube rollout status "$1" "$timeout"
}

update_workloads() { # the function that changes one, then the workloads
    local workload unhealthy=() others=()
    for workload in "${@:2}"; do
        # With another password, a new node cannot start before the database has it.
        if is_among "${workload#*/}" "${optional_services[@]}" || { [[ $workload == */zkp-ledger-* ]] && is_among DB_PASSWORD "${rotated[@]}"; }; then
            others+=("$workload")
        elif [ -n "$(unready_pods "$workload")" ]; then
            unhealthy+=("$workload")
        else
            others+=("$workload")
        fi
    done
    for workload in "${unhealthy[@]}" "${others[@]}"; do
        update_workload "$workload" "$1" && continue
        print_failure "$workload"
        is_among "${workload#*/}" "${optional_services[@]}" || fail "$workload did not become ready, so the update stops here. For its whole log: kubectl --namespace zkp-ledger logs POD"
        warn "${workload#*/} did not start, and the ledger runs without it."
    done
}

apply_workload() {
    local file=k8s/30-${1#*/}.yaml count=''
    [ -e "$file" ] || file=k8s/dask/30-${1#*/}.yaml
    [[ $1 != *secondary ]] || count=$(field "$1" .spec.replicas) || return
    render "$file" "$count" | kubectl apply -f -
}

report_cluster() {
    local node="kubectl --namespace zkp-ledger exec -i deploy/zkp-ledger-primary -- zkp-container"
    report_ledger "$($node log-state </dev/null || true)" "https://${ZKP_PUBLIC_NAME:-localhost}" \
        "$node zkp backups resume /dev/stdin < RECEIPT"
}

wait_for_setup() {
    local conditions deadline=$((SECONDS + ${ZKP_ROLLOUT_SECONDS:-600}))
    while [ "$SECONDS" -lt "$deadline" ]; do
        conditions=$(field job/setup '.status.conditions[*].type')
        [[ $conditions != *Complete* ]] || return 0
        [[ $conditions != *Failed* ]] || break
        sleep 1
    done
    kube logs job/setup >&2 || true
    fail "The job setup did not finish."
}

update_cluster() {
    local workload before chosen=() certificate=()
    # Only a certificate that this run may replace is saved, since cert-manager may renew it later.
    [[ -z $(new_certificate) && ${change[ZKP_PUBLIC_NAME]:-Kept} == Kept ]] || certificate=(secret/zkp-ledger-tls)
    before=$(secret_value unfinished snapshot)
    if [[ -z $before && -n $(field deployment/zkp-ledger-primary .kind) ]]; then
        before=$(snapshot "${certificate[@]}")
        put_secret zkp-ledger-unfinished snapshot "$before"
    fi
    [ -z "$before" ] || trap 'echo "To go back to the previous images and settings: ./deploy.sh kubernetes rollback" >&2' EXIT
    apply_settings
    wait_for_setup
    # Pods read their settings and certificates when they start, so a change must replace them.
    revision=$(kube get "${setting_objects[@]}" secret/zkp-ledger-node --ignore-not-found -o 'jsonpath={.items[*].data}' | cksum | cut -d ' ' -f 1)
    for workload in "${workloads[@]}"; do [[ $workload == */dask-* && $dask_workers == 0 ]] || chosen+=("$workload"); done
    update_workloads apply_workload "${chosen[@]}"
    trap - EXIT
    report_cluster
    # A run that changed nothing must not replace the way back.
    if [[ -n $before && $before != "$(snapshot "${certificate[@]}")" ]]; then
        put_secret zkp-ledger-previous snapshot "$before"
        echo "To undo this update: ./deploy.sh kubernetes rollback"
    fi
    kube delete secret zkp-ledger-unfinished --ignore-not-found
}

restore_object() { # from the array `saved`
    local path=/data empty='{}'
    ! is_among "$1" "${workloads[@]}" || path=/spec/template
    echo "[{\"op\": \"add\", \"path\": \"$path\", \"value\": ${saved[$1]:-$empty}}]" | kube patch "$1" --type json --patch-file /dev/stdin || return
    [ "$path" != /data ] || return 0
    # Or the next update would keep what only the earlier template has, such as a probe of another kind.
    printf '{"apiVersion": "apps/v1", "kind": "%s", "metadata": {"name": "%s"}, "spec": {"template": %s}}' \
        "$(field "$1" .kind)" "${1#*/}" "${saved[$1]}" | kube apply set-last-applied --create-annotation -f -
}

saved_secret() { sed -n "s/.*\"$2\":\"\([^\"]*\)\".*/\1/p" <<<"${saved[secret/zkp-ledger-$1]:-}" | base64 -d; }

check_cluster_data() { # in $earlier_image
    kubectl create configmap check-data --from-file scripts/deploy/check_data.py --dry-run=client -o yaml | apply || return
    kube delete job check-data --ignore-not-found --cascade=foreground || return
    render k8s/update/check-data.yaml |
        sed -e "s|image: .*|image: $earlier_image|" -e "s|^\( *- \)/check/check_data.py$|&\n\1$strictness_now\n\1$strictness_before|" | kube apply -f - || return
    wait_for_job check-data
    [[ $job_status =~ ^[0-9]+$ ]] || return
    return "$job_status"
}

rollback_cluster() {
    local object content before earlier_image needs_check='' strictness_now strictness_before source=unfinished chosen=()
    local -A saved
    [ -n "$(field secret/zkp-ledger-unfinished .kind)" ] || source=previous
    before=$(secret_value "$source" snapshot)
    [ -n "$before" ] || fail "There is no earlier deployment to go back to."
    while read -r object content; do saved[${object,,}]=$content; done <<<"$before"
    earlier_image=$(sed -n 's/.*"image":"\([^"]*\)".*/\1/p' <<<"${saved[deployment/zkp-ledger-primary]}")
    for object in deployment/zkp-ledger-{primary,secondary}; do
        [ "$(field "$object" '.spec.template.spec.containers[0].image')" = "$earlier_image" ] || needs_check=yes
    done
    strictness_now=$(field configmap/zkp-ledger-config '.data.production\.toml' | strictness)
    strictness_before=$(strictness <<<"${saved[configmap/zkp-ledger-config]//\\n/$'\n'}")
    [ "$strictness_now" = "$strictness_before" ] || needs_check=yes
    [ -z "$needs_check" ] || check_before_rollback check_cluster_data
    DB_PASSWORD=$(password_in "$(saved_secret secrets database-url)")
    JWT_SECRET=$(saved_secret secrets jwt-secret)
    JWT_SECRET_PREVIOUS=$(saved_secret options JWT_SECRET_PREVIOUS)
    GRAFANA_ADMIN_PASSWORD=$(saved_secret grafana admin-password)
    ZKP_PUBLIC_NAME=$(saved_secret options ZKP_PUBLIC_NAME)
    find_rotated_cluster_secrets
    confirm_secrets
    trap 'echo "The rollback is unfinished. To go on: $deploy rollback. To return to the newer release: ZKP_TAG=ITS_TAG $deploy" >&2' EXIT
    for object in "${setting_objects[@]}" ${saved[secret/zkp-ledger-tls]:+secret/zkp-ledger-tls}; do
        [ -z "$(field "$object" .kind)" ] || restore_object "$object"
    done
    for object in "${workloads[@]}"; do
        [[ -z ${saved[$object]:-} || -z $(field "$object" .kind) ]] || chosen+=("$object")
    done
    update_workloads restore_object "${chosen[@]}"
    trap - EXIT
    kube delete secret "zkp-ledger-$source"
    [ -z "$needs_check" ] || deploy="ZKP_TAG=ITS_TAG $deploy" check_after_rollback check_cluster_data
    report_cluster
    echo "config/production.toml and your exported variables are unchanged. Correct them before you deploy again."
}
