# shellcheck shell=bash disable=SC2154,SC2034 # the variables of options.sh
# Part of deploy.sh: the checks before a start, a restore and a rollback, and the report of a failure, on both platforms.

trial_output=''
database_holders=() database_verdict=''
longest_server='' longest_entries=0 # of the servers that a restore was compared with
readonly database_patience=35 # seconds; the lock of a lost primary expires within them

# Sets database_holders to the servers with their own data, and database_verdict to one of these words:
# `able` if the servers need no operator, `stuck` if they do unless a primary appears soon, and otherwise `unknown`.
survey_database() { # a function that runs `database-state` for a server, then the servers
    local server state
    database_holders=() database_verdict=stuck
    for server in "${@:2}"; do
        state=$("$1" "$server" </dev/null 2>/dev/null) || state=absent
        case $state in
            empty | copy) ;;
            standby) database_holders+=("$server") ;;
            stopped) database_holders+=("$server") database_verdict=unknown ;;
            absent) database_verdict=unknown ;;
            *) database_verdict=able && return ;;
        esac
        if [ "${#database_holders[@]}" = 2 ]; then database_verdict=able && return; fi
    done
}

refuse_lost_database() {
    trap - EXIT # A rollback would not help.
    [ "${#database_holders[@]}" -gt 0 ] \
        || fail "No database server has the ledger's data, and a new database would sign a second history with the same key. Restore it from the backups: $deploy restore"
    fail "Only ${database_holders[0]} has its own data. It may lack acknowledged entries, so it does not take the lead by itself.
If another server's volume can be brought back, do that, and run $deploy again. Otherwise, run the restore.
It first compares the backups with this server, and says how to go on if the server has more:
  $deploy restore"
}

# Without etcd's marks, only the servers can show that a backup lacks entries. Their checkpoints become options of the restore.
read_servers() { # a function that runs `read-server` for a server, then the servers
    local server answer note
    for server in "${@:2}"; do
        if ! answer=$("$1" "$server" </dev/null 2>&1); then
            [ -z "$answer" ] || echo "$answer" >&2
            warn "$server cannot be read, so the backups are not compared with it. Any data that it has is set aside, and not deleted."
        elif [[ $answer =~ Published:\ ([0-9]+)([[:alnum:]\ +/=]*) ]]; then
            echo "$server has published ${BASH_REMATCH[1]} entries."
            # Empty servers copy the last one, and so have as much. Patroni undoes a promotion of any but the lock's holder.
            if [[ -z $longest_server || ${BASH_REMATCH[1]} -gt $longest_entries
                || (${BASH_REMATCH[1]} -eq $longest_entries && $answer == *'It holds the leader lock'*) ]]; then
                longest_server=$server longest_entries=${BASH_REMATCH[1]}
            fi
            for note in ${BASH_REMATCH[2]}; do restore_options+=("--survivor=$server:$note"); done
        fi
    done
}

refuse_backups() { # none has passed its trial
    local start='./deploy.sh compose up --detach --wait --no-deps SERVER' on_server='./deploy.sh compose exec SERVER' first
    [ -n "$longest_server" ] || fail "No backup passed its trial. Nothing was stopped. To see what each location holds: $deploy restore --list"
    if [ "$command" = kubernetes ]; then
        start='kubectl --namespace zkp-ledger scale statefulset postgres --replicas=3' on_server='kubectl --namespace zkp-ledger exec SERVER --'
    fi
    first='If a backup failed for a cause that you can correct, restore again, since it may have more.'
    [ -z "$has_location" ] || first="Another location may have more, so first try all of them: $deploy restore"
    fail "No backup passed its trial. Nothing was stopped. $longest_server has published $longest_entries entries.
$first
Otherwise go on with that server's data. Start it if it is stopped, and promote it:
  ${start/SERVER/$longest_server}
  ${on_server/SERVER/$longest_server} pg_ctl promote -D /opt/zkp-ledger/data/patroni/data && $deploy"
}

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
    ((most >= 0)) || refuse_backups
    echo "Restoring from $restore_from."
}

readonly close_register="run 'zkp namespaces close NAMESPACE' on a node. With Compose, put ./deploy.sh before it."

strictness() { # of the register, by the settings on standard input, as check_data.py takes it
    case $(sed -En 's/^[^#]*strict_register"? *= *(true|false).*/\1/p') in
        true) echo strict ;;
        false) echo lax ;;
        *) echo default ;;
    esac
}

check_before_rollback() { # a function that runs check_data.py in the earlier image
    local status=0
    [ -z "$unchecked" ] || return 0
    "$1" || status=$?
    case $status in
        0) ;;
        3) fail "The stored data has a newer format than the earlier release can read. Nothing was changed. Stay on this release or a later one: correct its settings, and run $deploy" ;;
        4) fail "The rollback would publish a result that now needs a token. Nothing was changed. To go back all the same, first make that register private: $close_register" ;;
        *) fail "The stored data could not be checked. Nothing was changed. If no client has used the newer release, run: $deploy rollback --unchecked" ;;
    esac
}

check_after_rollback() { # The newer nodes took entries until the last of them was replaced.
    local status=0
    "$1" || status=$?
    case $status in
        0) ;;
        3) fail "The earlier release now runs, but has found data of a newer format. Deploy the newer release again: $deploy" ;;
        4) fail "The earlier release now runs, and serves a result that needed a token. Make that register private at once: $close_register" ;;
        *) warn "The stored data could not be checked after the rollback." ;;
    esac
}

print_errors() { # of a log on standard input, in which requests or an absent Jaeger would hide them; without any, its end
    local lines
    lines=$(grep -Ev '"msg":"request"|spans batch' || true)
    { grep -E '"level":"(error|fatal|warning)"|Error|ERROR|FATAL|PANIC|\[emerg\]' <<<"$lines" || echo "$lines"; } | tail -n 20
}
