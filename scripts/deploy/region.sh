#!/usr/bin/env bash
# Takes the ledger's pods out of one region, or lets them back: region.sh REGION take-out|bring-back
# Meanwhile, the region's machines take no new pod of any namespace. disaster-recovery.sh --drill-region runs this.
set -euo pipefail
selector=topology.kubernetes.io/region=$1
taint=zkp-ledger/drill

kube() { kubectl --namespace zkp-ledger "$@"; }

await_members() { # seconds
    local name
    for name in etcd postgres; do
        kube wait "statefulset/$name" '--for=jsonpath={.status.readyReplicas}=3' "--timeout=$1s"
    done
}

if [ "$2" = take-out ]; then
    machines=$(kubectl get nodes --selector "$selector" -o 'jsonpath={.items[*].metadata.name}')
    [ -n "$machines" ] || { echo "No machine has the label $selector." >&2; exit 1; }
    await_members 10 # The region must not be the second one to be away.
    # Unlike a cordon, a taint of our own can be removed without undoing an operator's.
    kubectl taint nodes --selector "$selector" --overwrite "$taint=:NoSchedule"
    for machine in $machines; do
        kube delete pods --field-selector "spec.nodeName=$machine" --now --wait=false
    done
else
    tainted=$(kubectl get nodes --selector "$selector" -o "jsonpath={.items[*].spec.taints[?(@.key==\"$taint\")].key}")
    [ -n "$tainted" ] || exit 0
    kubectl taint nodes --selector "$selector" "$taint-"
    await_members 600
    # Their replacements run in the other regions, and would stay there.
    kube rollout restart deployment/{zkp-ledger-secondary,zkp-ledger-primary,nginx}
    for name in zkp-ledger-secondary zkp-ledger-primary nginx; do kube rollout status "deployment/$name" --timeout=600s; done
fi
