# shellcheck shell=bash disable=SC2154,SC2034 # the variables of options.sh
# Part of deploy.sh: the checks before a restore and a rollback, and the report of a failure, on both platforms.

trial_output=''

# A trial fails unless its logs have every signed entry, or the operator accepts the loss; see recovery.py.
choose_backup() { # a function that tries a location and sets trial_output, then the locations; sets restore_from
    local location entries timeline most=-1 newest=0 summary=()
    for location in "${@:2}"; do
        echo "Trying $location."
        if ! "$1" "$location"; then
            summary+=("$location: not usable; the reason is above")
            continue
        fi
        entries=0 timeline=0
        if [[ $trial_output =~ Restorable:\ ([0-9]+)\ entries\ on\ timeline\ ([0-9]+)[^.]* ]]; then
            entries=${BASH_REMATCH[1]} timeline=${BASH_REMATCH[2]}
            summary+=("$location:${BASH_REMATCH[0]#Restorable:}")
        fi
        # Of two logs of one length, the later timeline has the newer API keys and jobs.
        if ((entries > most || (entries == most && timeline > newest))); then
            restore_from=$location most=$entries newest=$timeline
        fi
    done
    printf '%s\n' '' "${summary[@]}"
    [ -z "$only_list" ] || exit 0
    ((most >= 0)) || fail "No backup passed its trial. Nothing was stopped. To see what each location holds: $deploy restore --list"
    echo "Restoring from $restore_from."
}

check_before_rollback() { # a function that runs check_data.py in the earlier image
    local status=0
    [ -z "$unchecked" ] || return 0
    "$1" || status=$?
    case $status in
        0) ;;
        3) fail "The stored data has a newer format than the earlier release can read. Nothing was changed. Stay on this release or a later one: correct its settings, and run $deploy" ;;
        *) fail "The stored data could not be checked. Nothing was changed. If no client has used the newer release, run: $deploy rollback --unchecked" ;;
    esac
}

check_after_rollback() { # The newer nodes took entries until the last of them was replaced.
    local status=0
    "$1" || status=$?
    case $status in
        0) ;;
        3) fail "The earlier release now runs, but has found data of a newer format. Deploy the newer release again: $deploy" ;;
        *) warn "The stored data could not be checked after the rollback." ;;
    esac
}

print_errors() { # of a log on standard input, in which requests or an absent Jaeger would hide them; without any, its end
    local lines
    lines=$(grep -Ev '"msg":"request"|spans batch' || true)
    { grep -E '"level":"(error|fatal|warning)"|Error|ERROR|FATAL|PANIC|\[emerg\]' <<<"$lines" || echo "$lines"; } | tail -n 20
}
