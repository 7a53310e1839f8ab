"""The one source of deployment configuration, for Ansible, Compose, Kubernetes and `zkp cluster`.

`topology` says which part listens where, `defaults.yml` lists the settings, services and files, and `templates/` holds
each service's configuration. The playbook reads these files through links; everything else uses `configuration`.
"""
