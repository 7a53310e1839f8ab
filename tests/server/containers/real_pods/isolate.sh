#!/usr/bin/env bash
# Runs a command on a machine of its own, as far as a kubelet can tell: with its own processes, mounts and control
# groups, and a network that leads nowhere. When the command ends, so does every pod. Needs root and cgroup v1.
set -euo pipefail
controllers=(blkio cpu cpuacct cpuset devices freezer memory pids systemd)

if [ $$ != 1 ]; then
    groups=()
    trap '[ "${#groups[@]}" = 0 ] || find "${groups[@]}" -depth -type d -exec rmdir {} + || true' EXIT
    for controller in "${controllers[@]}"; do
        own=$(sed -En "s/^[0-9]+:(name=)?$controller://p" /proc/self/cgroup)
        group=/sys/fs/cgroup/$controller$own/zkp-pods-$$
        mkdir "$group"
        groups+=("$group")
        [ "$controller" != cpuset ] || cp "$group"/../cpuset.{cpus,mems} "$group"
    done
    (
        for group in "${groups[@]}"; do echo "$BASHPID" >"$group/cgroup.procs"; done
        exec unshare --pid --fork --kill-child --mount-proc --cgroup --net --uts "$0" "$@"
    )
    exit
fi

mount --make-rshared /
for folder in /run /sys/fs/cgroup; do mount -t tmpfs none "$folder"; done
for controller in "${controllers[@]}"; do
    mount --mkdir -t cgroup -o "${controller/systemd/none,name=systemd}" none "/sys/fs/cgroup/$controller"
done
# No namespace covers these settings, so the kubelet gets copies to write to.
for setting in /proc/sys/{vm/{overcommit_memory,panic_on_oom},kernel/{panic,panic_on_oops,keys/root_max{keys,bytes}}}; do
    [ -e "$setting" ] || continue
    copy=$(mktemp -p /run)
    cat "$setting" >"$copy"
    mount --bind "$copy" "$setting"
done

hostname machine
ip link set lo up
ip link add machine up type bridge
ip address add 192.0.2.1/24 dev machine
ip route add default dev machine # The addresses of services need a route, though no packet takes it.
sysctl -q net.ipv4.ip_forward=1
# As the first process, this shell stays to collect orphans.
"$@" &
wait $!
