# The ledger on one small machine: kubectl apply -k deploy/small
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
resources: [../../k8s]
components: [../../k8s/small]
