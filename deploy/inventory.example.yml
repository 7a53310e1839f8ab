# Three machines with Debian 13. Copy this file, put in your addresses; docs/deployment.md goes on from there.
ledger:
  hosts:
    ledger-1: {address: 10.0.0.1}   # on which the machines reach each other; IPv4
    ledger-2: {address: 10.0.0.2}
    ledger-3: {address: 10.0.0.3}   # to survive the loss of a region, give each another `ledger_region: NAME`
  vars: &all
    ansible_host: "{{ address }}"
    ansible_user: root
    public_name: ledger.example.org   # by which clients reach all three
    package: dist/zkp_nb-0.7.0-cp315-abi3-linux_x86_64.whl   # of the nodes: a wheel here, or what pip is to install
    # s3_endpoint: https://s3.example.org   # backups; s3_access_key and s3_secret_key belong into the vault
    # s3_bucket: ledger                     # must be there
    # backup_passphrase, also in the vault, encrypts them
    # Everything in ledger/defaults/main.yml can be set here, and every setting of a node:
    # node_settings: {ZKP_LEDGER_SECURITY__RATE_LIMIT_REQUESTS_PER_MINUTE: "2000"}

# The machine of Prometheus, if there is to be one: one of those above, or another one.
monitoring:
  hosts: {}   # {watch: {address: 10.0.0.4}}
  vars: *all
