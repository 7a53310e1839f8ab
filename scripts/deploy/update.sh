# shellcheck shell=bash disable=SC2154,SC2034 # the variables of deploy.sh and options.sh
# Part of deploy.sh: a checked update on Compose, and the way back.
#
# New images are tagged `candidate`, and become `latest` only after they have accepted the settings. They are then also
# tagged `checked`. That tag stays during a rollback, because older images may lack the commands that this script uses.
# `current` is the last deployment that became healthy, and `previous` the one before. Each is a tag and a folder.

readonly history=.deploy
readonly -a images=(zkp-dataset-ledger zkp-dataset-ledger-services)

tool() { ZKP_IMAGE_TAG=checked setup "$@"; }

tag_images() { # from, to
    local image
    for image in "${images[@]}"; do docker tag "$image:$1" "$image:$2" || return; done
}

# By content: with Docker's containerd store, even a fully cached build gives an image a new id.
is_same_image() { # name, and two tags
    local first second format='{{json .RootFS.Layers}} {{json .Config}}'
    first=$(docker image inspect --format "$format" "$1:$2" 2>/dev/null) || return
    second=$(docker image inspect --format "$format" "$1:$3" 2>/dev/null) || return
    [ "$first" = "$second" ]
}

preflight() {
    local service image
    for service in "${optional_services[@]}"; do
        compose pull --quiet "$service" || warn "The image of $service cannot be pulled. The ledger can run without it."
    done
    ZKP_IMAGE_TAG=candidate compose build setup zkp-ledger-primary
    for image in "${images[@]}"; do
        if is_same_image "$image" candidate latest; then docker tag "$image:latest" "$image:candidate"; fi
    done
    # The containers have their own user, and read only this folder of the checkout.
    chmod a+rx config && chmod a+r config/production.toml
    ZKP_IMAGE_TAG=candidate ZKP_CERTIFICATE=$(new_certificate) once preflight </dev/null \
        || fail "The settings did not pass the check. Nothing was changed."
    tag_images candidate checked
}

save_deployment() { # folder, settings file
    local image
    rm -rf "$1"
    mkdir -m 700 "$1"
    cp "$2" "$1/production.toml"
    cp "$stack" "$1/compose.yml"
    [ ! -e .env ] || cp .env "$1/env"
    tool export-certificate </dev/null >"$1/certificate.pem"
    for image in "${images[@]}"; do docker image inspect --format '{{.Id}}' "$image:latest"; done >"$1/images"
}

# Compose alone, or an older deploy.sh, started the stack and kept no copy of its production.toml.
adopt_running_deployment() {
    local name
    save_deployment "$history/new" config/production.toml
    for name in "${!stored[@]}"; do
        [ -n "${in_file[$name]:-}" ] || (export "$name=${stored[$name]}" && remember "$name" "$history/new/env")
    done
    tag_images latest current
    mv "$history/new" "$history/current"
}

offer_rollback() {
    [ -d "$history/current" ] || return 0
    echo "To go back to the last images and settings that worked, without a build: ./deploy.sh rollback" >&2
}

begin_update() {
    mkdir -p "$history"
    if [[ ! -d $history/current && ! -e $history/unfinished ]] && healthy_node >/dev/null; then adopt_running_deployment; fi
    touch "$history/unfinished"
    tag_images checked latest
}

finish_update() {
    save_deployment "$history/new" "config/.deployed/$ZKP_REVISION.toml"
    # A run that changed nothing must not replace the way back.
    if [[ $command != rollback && -d $history/current && $(sort "$history"/new/*) != "$(sort "$history"/current/*)" ]]; then
        rm -rf "$history/previous"
        if tag_images current previous; then mv "$history/current" "$history/previous"; fi
    fi
    tag_images latest current
    rm -rf "$history/current" "$history/unfinished"
    mv "$history/new" "$history/current"
}

database_primary() { # prints nothing if no server can tell
    local server
    for server in postgres-primary postgres-standby postgres-standby-2; do
        [[ $(compose exec -T "$server" timeout 20 patronictl -c /tmp/etc/patroni.yml dsn </dev/null 2>/dev/null) =~ host=([^ ]+) ]] || continue
        echo "${BASH_REMATCH[1]}"
        return
    done
}

update_services() { # names; rollout.py chooses their order
    local step action listing group primary updated=()
    primary=$(database_primary)
    while true; do
        listing=$(compose ps --format json)
        step=$(tool next-step "$*" "${updated[*]}" "${rotated[*]}" ${primary:+"$primary"} <<<"$listing")
        action=${step%% *}
        read -ra group <<<"${step#* }"
        case $action in
            start) start --no-deps "${group[@]}" ;;
            recreate) start --no-deps --force-recreate "${group[@]}" ;;
            finish) return ;;
            *) fail_with_logs "${group[@]}" ;;
        esac
        updated+=("${group[@]}")
        [[ ${group[0]} != postgres-* ]] || primary=$(database_primary)
    done
}

up() {
    local service services required=()
    # Containers read their settings and certificates when they start, so a change must replace them.
    ZKP_REVISION=$({ cat config/production.toml; setup fingerprint; } | cksum | cut -d ' ' -f 1)
    export ZKP_REVISION
    # They read this copy, so that a later mistake in the operator's file cannot break a restart.
    install -d -m 755 config/.deployed
    install -C -m 644 config/production.toml "config/.deployed/$ZKP_REVISION.toml"
    remember ZKP_REVISION
    services=$(compose config --services)
    for service in $services; do
        is_among "$service" setup backup-folder "${optional_services[@]}" || required+=("$service")
    done
    update_services "${required[@]}"
    start "${required[@]}" # also runs the one-off services that they depend on
    finish_update
    trap - EXIT
    mkdir -p certs
    setup authority >certs/authority.pem
    for service in "${optional_services[@]}"; do
        if ! compose up --detach --wait --wait-timeout 120 --no-deps "$service"; then
            warn "$service did not start, and the ledger runs without it. See: ./deploy.sh compose logs $service"
        elif [ "$service" = grafana ]; then
            echo "Grafana runs at http://localhost:3000."
        fi
    done
    report_ledger "$(on_a_node log-state </dev/null || true)" "https://${ZKP_PUBLIC_NAME:-localhost}:${ZKP_HTTPS_PORT:-443}" \
        "./deploy.sh zkp backups resume config/RECEIPT    # after copying it into config/"
    echo "Get a token:           ./deploy.sh token alice --role reader --role submitter"
    echo "Save the signing key:  ./deploy.sh export-secrets > ledger-secrets.json"
    [[ $command != up || ! -d $history/previous ]] || echo "Undo the last change:  ./deploy.sh rollback"
    [ -n "${S3_BUCKET:-}" ] || echo "Backups stay on this server until you set S3_ENDPOINT and S3_BUCKET."
}

check_data() { # in the node image with the tag $target, and with the deployed secrets
    local name
    for name in "${secrets[@]}"; do local -x "$name=${stored[$name]:-unused}"; done
    ZKP_IMAGE_TAG=$target once --entrypoint python zkp-ledger-primary - "$strictness_now" "$strictness_before" <scripts/deploy/check_data.py
}

rollback() {
    local name image target=previous rejected deployed=$history/current needs_check='' strictness_now strictness_before
    [ ! -e "$history/unfinished" ] || target=current
    [ -d "$history/$target" ] || fail "There is no earlier deployment to go back to."
    for image in "${images[@]}"; do
        docker image inspect "$image:$target" "$image:checked" >/dev/null \
            || fail "The kept images were deleted. Check out the earlier release, and run ./deploy.sh."
    done
    stack=$history/$target/compose.yml
    read_env_file .env
    read_containers
    is_same_image "${images[0]}" "$target" latest || needs_check=yes
    [ "$target" = previous ] || deployed=config # An unfinished update has not recorded its settings.
    strictness_now=$(strictness <"$deployed/production.toml")
    strictness_before=$(strictness <"$history/$target/production.toml")
    [ "$strictness_now" = "$strictness_before" ] || needs_check=yes
    [ -z "$needs_check" ] || check_before_rollback check_data
    # This shell may still export the mistake.
    unset "${stack_options[@]}" "${secrets[@]}"
    # The number of Dask workers is not a part of an update, so it stays.
    for name in "${dask_options[@]}"; do [ -z "${stored[$name]:-}" ] || export "$name=${stored[$name]}"; done
    # So does a secret that the earlier stack lacked, such as Grafana's if that did not run.
    for name in "${!stored[@]}"; do is_among "$name" "${secrets[@]}" || unset "stored[$name]"; done
    in_file=()
    read_env_file "$history/$target/env"
    merge_options "${common_options[@]}" "${compose_options[@]}" "${secrets[@]}"
    check_secrets
    report
    find_rotated_secrets
    confirm_secrets

    if [ "$target" = previous ]; then
        tag_images previous current
        rm -rf "$history/current"
        mv "$history/previous" "$history/current"
        touch "$history/unfinished"
    fi
    stack=$history/current/compose.yml target=current
    trap 'echo "The rollback is unfinished. To go on: ./deploy.sh rollback. To return to the release of this checkout: ./deploy.sh" >&2' EXIT
    rejected=$(mktemp -d "$history/rejected-XXXX")
    for name in .env config/production.toml; do [ ! -e "$name" ] || cp "$name" "$rejected"; done
    echo "Going back. The replaced .env and production.toml are in $rejected."
    install -m 600 "$history/current/env" .env
    install -m 644 "$history/current/production.toml" config/production.toml
    for name in "${dask_options[@]}"; do remember "$name"; done
    for name in "${secrets[@]}"; do [ -n "${in_file[$name]:-}" ] || remember "$name"; done
    tag_images current latest
    tool import-certificate <"$history/current/certificate.pem"
    setup setup
    up
    [ -z "$needs_check" ] || check_after_rollback check_data
}
