# The ledger in three regions: kubectl apply -k deploy/regions
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
resources: [../../k8s]
components: [../../k8s/regions]
