"""The deployment in containers, on Docker Compose or Kubernetes.

`layout` lists the services, and `compose` and `kubernetes` generate the manifests from that list. The manifests
hold no configuration files: each container renders its own when it starts (`services`).
"""
