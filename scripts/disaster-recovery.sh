#!/usr/bin/env bash
# Rebuilds the ledger from its backups. See docs/deployment.md#backups.
set -euo pipefail
root=$(cd "$(dirname "$0")/.." && pwd)
read -ra zkp <<<"${ZKP:-zkp}"

usage() {
    cat <<'END'
Usage: disaster-recovery.sh [--restore-from=LOCATION] [--to-time TIME] [--backup LABEL] [--timeline N] [--accept-loss] [WHERE]
       disaster-recovery.sh --list [--kubernetes]
       disaster-recovery.sh --drill
       disaster-recovery.sh --drill-region REGION (--kubernetes | --inventory FILE [-- ARGS...])

LOCATION is s3://BUCKET or a backup folder. TIME is like 2027-01-31T14:05:00Z; without it, everything is restored.
LABEL names the backup to begin from, as `zkp backups list` prints it; without it, the newest that is whole.
N is PostgreSQL's timeline; without it, the one with the longest logs.

On Compose and Kubernetes, the default LOCATION is the one with the longest history, and --list shows what each holds.
A backup that lacks signed entries is refused there, unless you give --to-time, --timeline or --accept-loss.

WHERE is one of:
  (nothing)                      the Compose stack of deploy.sh
  --kubernetes                   the cluster of the current kubectl context; LOCATION is s3://BUCKET or pvc://CLAIM
  --inventory FILE [-- ARGS...]  the Ansible cluster; ARGS go to ansible-playbook
  --into FOLDER [-- ARGS...]     one data folder, of PostgreSQL or a single node; ARGS go to `zkp backups restore`

--drill rehearses a total loss on a temporary local cluster, and touches nothing else.
--drill-region stops a region of the real ledger, starts it again, and checks that nothing was lost. Its clients
need ZKP_NB_SERVER with an address in each region, and ZKP_NB_TOKEN.
Former data is moved aside, never deleted. Set ZKP if `zkp` is not on the PATH.
END
}
fail() { echo "disaster-recovery.sh: $1" >&2; exit 2; }
need() { command -v "$1" >/dev/null || fail "$1 is missing. $2"; }

location='' time='' inventory='' into='' drill='' backup='' timeline='' kubernetes='' region='' flags=()
while [ $# -gt 0 ]; do
    option=${1%%=*}
    case $option in
        --) shift; break ;;
        -h | --help) usage; exit ;;
        --drill) drill=1; shift; continue ;;
        --list | --accept-loss) flags+=("$1"); shift; continue ;;
        --kubernetes) kubernetes=kubernetes; shift; continue ;;
        --restore-from | --to-time | --backup | --timeline | --inventory | --into | --drill-region) ;;
        *) fail "$1 is not an option. See --help." ;;
    esac
    if [ "$option" = "$1" ]; then shift; value=${1:-}; else value=${1#*=}; fi
    [ -n "$value" ] || fail "$option needs a value."
    shift
    case $option in
        --restore-from) location=$value ;;
        --to-time) time=$value ;;
        --backup) backup=$value ;;
        --timeline) timeline=$value ;;
        --inventory) inventory=$value ;;
        --into) into=$value ;;
        --drill-region) region=$value ;;
    esac
done

if [ -n "$drill" ]; then
    [ -z "$location$time$backup$timeline$inventory$into$kubernetes$region${flags[*]:-}" ] || fail "--drill takes no other option."
    need "${zkp[0]}" "Run in the repository: pip install '.[cluster]'"
    exec "${zkp[@]}" cluster drill "$@"
fi
if [ -n "$region" ]; then
    [ -z "$location$time$backup$timeline$into${flags[*]:-}" ] || fail "--drill-region takes no option of a restore."
    [[ $region =~ ^[[:alnum:]._-]+$ ]] || fail "$region is not the name of a region."
    need "${zkp[0]}" "Run in the repository: pip install '.[cluster]'"
    case ${inventory:+ansible}$kubernetes in
        ansible)
            need ansible-playbook "Run: pip install ansible-core"
            printf -v command '%q ' ansible-playbook -i "$inventory" "$@" -e "drill_region=$region" "$root/deploy/region.yml" --tags
            ;;
        kubernetes)
            need kubectl "See https://kubernetes.io/docs/tasks/tools/"
            printf -v command '%q ' "$root/scripts/deploy/region.sh" "$region"
            ;;
        *) fail "--drill-region needs either --inventory or --kubernetes." ;;
    esac
    exec "${zkp[@]}" cluster drill-region --take-out "${command}take-out" --bring-back "${command}bring-back"
fi
if [ -n "$inventory$into" ]; then
    [ -n "$location" ] || fail "--restore-from is missing. See --help."
    [ "${#flags[@]}" = 0 ] || fail "${flags[0]} goes with neither --inventory nor --into."
fi
[ -z "$inventory" ] || [ -z "$into" ] || fail "Give --inventory or --into, not both."
[ -z "$kubernetes" ] || [ -z "$inventory$into" ] || fail "--kubernetes goes with neither --inventory nor --into."
what=(${location:+"--restore-from=$location"})
[ -z "$time" ] || what+=(--to-time "$time")
[ -z "$backup" ] || what+=(--backup "$backup")
[ -z "$timeline" ] || what+=(--timeline "$timeline")

if [ -n "$into" ]; then
    need "${zkp[0]}" "Run in the repository: pip install '.[cluster]'"
    exec "${zkp[@]}" backups restore "${what[@]}" --into "$into" --replace "$@"
elif [ -n "$inventory" ]; then
    need ansible-playbook "Run: pip install ansible-core"
    RESTORE_FROM=$location RESTORE_TO_TIME=$time RESTORE_BACKUP=$backup RESTORE_TIMELINE=$timeline \
        exec ansible-playbook -i "$inventory" "$@" "$root/deploy/restore.yml"
else
    exec "$root/deploy.sh" ${kubernetes:+"$kubernetes"} restore ${what[@]+"${what[@]}"} ${flags[@]+"${flags[@]}"} "$@"
fi
