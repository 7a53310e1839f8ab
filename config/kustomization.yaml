# Gives production.toml to the pods under `kubectl apply -k`.
apiVersion: kustomize.config.k8s.io/v1alpha1
kind: Component
configMapGenerator:
- name: zkp-ledger-config
  namespace: zkp-ledger
  behavior: merge
  files: [production.toml]
  options: {disableNameSuffixHash: true}
