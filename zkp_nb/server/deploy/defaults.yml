# The settings, services and files of a cluster, for the playbook and for zkp_nb.server.deploy.configuration alike.
# An inventory may override each variable. Secrets come from make_secrets.py and stay in a vault.
# Templates, and the variables that they use, may apply Jinja's own filters and to_json, but no other of Ansible's.

cluster_id: zkp-ledger
node_role: member
requests_per_minute: 1000     # of each caller, exactly; nginx lets an address have six times as many
election_timeout_ms: 1000     # of etcd: how long its leader may be silent; at least ten round trips between regions
node_settings: {}             # more variables for the nodes, see docs/server.md
node_python: "3.15"           # of the nodes: a version, which uv downloads if the machine lacks it, or a path
upgrade: false                # whether this run also takes newer Debian packages
together: 1                   # how many machines are changed at once; more than one only while nobody needs the cluster
restoring: false              # whether the machines are installed for restore.yml, and so have no database yet
powers: ""                    # a file of `zkp ceremony` on this machine: the set-up with which the nodes prove

# With both of these there are backups; `backups: true` gives local ones alone. See docs/deployment.md#backups.
# s3_access_key and s3_secret_key belong into the vault.
s3_endpoint: ""
s3_bucket: ""
s3_region: us-east-1
s3_replicated: false          # whether the bucket is replicated to another region
s3_authority: ""              # a file on the machines, if the S3 server's certificate is your own
s3_retention_days: 90
s3_timeout_seconds: 30        # after so long without an answer, S3 counts as failed
backup_passphrase: ""         # in the vault: encrypts the backups; it cannot be added to existing ones or changed
backup_schedule: "0 2 * * *"  # of full backups; as in crontab, UTC
backup_incremental_schedule: "0 */6 * * *"
backup_drill_schedule: "0 5 * * 0"
backup_wal_seconds: 60        # the longest that written WAL waits to be archived
backup_retention_days: 30     # on the machine
backup_metrics: /run/zkp-backup/zkp-backup.prom
here: "{{ lookup('ansible.builtin.env', 'PWD') }}"   # where the names of files begin that the inventory has
alone: "{{ together | int == 1 }}"
others: "{{ groups.ledger | reject('equalto', inventory_hostname) | list }}"   # `difference` would shuffle them
backups: "{{ s3_endpoint != '' and s3_bucket != '' }}"

alertmanagers: ["127.0.0.1:{{ ports.alertmanager }}"]   # host:port of those that Prometheus notifies
slack_webhook_url: ""         # receives every alert; belongs into the vault
pagerduty_routing_key: ""     # receives pages, and tickets too if there is no Slack; belongs into the vault
pagerduty_url: https://events.pagerduty.com/v2/enqueue
scrape_seconds: 15
metrics_retention_days: 32    # the availability is that of 30 days
# Who reads metrics without TLS: "local" or "anywhere". Without a group `monitoring`, your own Prometheus may.
plain_metrics: "{{ 'local' if endpoints.prometheus else 'anywhere' }}"
alert_time_scale: 1           # multiplies every waiting time and window of the alerts; below 1 for drills

# What clients see; the operator's own certificate, chain and key in one text, belongs into the vault under this name.
public_certificate: "{{ machine_certificates[inventory_hostname] }}"
public_listen: 443
nginx_workers: auto
# Open between the machines only; that of Prometheus to its own machine only. The defaults are in topology.py.
ports: "{{ 'PORTS' | ledger_constant }}"
probes: "{{ 'PROBES' | ledger_constant }}"
# For each kind of port, who listens on it: [{name, host, port, address, weight, region}].
# A machine may have a `weight` and a `ledger_region`.
endpoints: "{{ groups | ledger_endpoints(hostvars, ports) }}"
has_regions: "{{ endpoints.postgres | selectattr('region') | list | length > 0 }}"
# How long a primary waits for etcd. Between regions, that must outlast an election and a new connection to each member.
patroni_retry_seconds: "{{ 3 + (3 * election_timeout_ms | int / 1000) | round(0, 'ceil') | int if has_regions else 3 }}"
listen: "{{ address }}"       # the address that services bind to
trusted_proxies: "{{ endpoints.public | map(attribute='host') | unique | list }}"
# Addresses or networks that may connect to PostgreSQL.
database_clients: "{{ (endpoints.node + endpoints.postgres) | map(attribute='host') | unique | list }}"

etc: /etc/zkp-ledger          # settings, each file readable by the one service that needs it
state: /var/lib/zkp-ledger    # data, a folder for each service
setup_cache: "{{ state }}/zkp-ledger/cache"   # nodes that prove must have the same trusted setup there
database_permit: "{{ state }}/patroni/permit"   # lets one server create the database of a new signing key, once
units: /etc/systemd/system
python: /opt/zkp-ledger/bin/python
postgres_programs: /usr/lib/postgresql/17/bin
users: {etcd: etcd, postgres: postgres, valkey: valkey, node: zkp-ledger, nginx: www-data, prometheus: prometheus}

# Named as Debian names its own units, which these replace. They start in this order.
services: "{{ ledger_services + (backup_services if backups else []) }}"
ledger_services:
  - name: etcd
    user: "{{ users.etcd }}"
    run: /usr/bin/etcd --config-file={{ etc }}/etcd.yml
    also: Type=notify
  - name: patroni   # runs PostgreSQL, which goes on when Patroni dies
    user: "{{ users.postgres }}"
    run: /opt/zkp-ledger/bin/python -m zkp_nb.server.deploy.start_patroni /usr/bin/patroni {{ etc }}/patroni.yml
    also: |-
      KillMode=process
      ReadWritePaths=-{{ state }}/zkp-backup
  - name: valkey-server
    user: "{{ users.valkey }}"
    run: /usr/bin/valkey-server {{ etc }}/valkey.conf
  - name: valkey-sentinel   # writes what it learns into its settings, so it gets a copy
    user: "{{ users.valkey }}"
    before: /usr/bin/install -m 600 {{ etc }}/sentinel.conf {{ state }}/valkey-sentinel/sentinel.conf
    run: /usr/bin/valkey-sentinel {{ state }}/valkey-sentinel/sentinel.conf
  - name: zkp-ledger
    user: "{{ users.node }}"
    run: /opt/zkp-ledger/bin/zkp serve --config {{ etc }}/node.toml
    also: EnvironmentFile={{ etc }}/node.env
  - name: zkp-nginx-exporter
    user: "{{ users.nginx }}"
    run: >-
      /opt/zkp-ledger/bin/python -m zkp_nb.server.deploy.exporter
      --listen={{ listen }}:{{ ports.nginx_metrics | default(9113) }} --plain-metrics={{ plain_metrics }}
      --certificate={{ etc }}/nginx.pem --authority={{ etc }}/authority.pem
      --probe-seconds={{ scrape_seconds }} --nginx "{{ public_listen }}" --nginx-log={{ state }}/nginx/errors.sock
    also: ReadWritePaths={{ state }}/nginx
  - name: nginx
    user: "{{ users.nginx }}"
    run: /usr/sbin/nginx -e stderr -c {{ etc }}/nginx.conf
    also: |-
      ExecReload=/bin/kill -HUP $MAINPID
      AmbientCapabilities=CAP_NET_BIND_SERVICE
      CapabilityBoundingSet=CAP_NET_BIND_SERVICE
  - &exporter
    name: prometheus-node-exporter   # must see all disks
    user: "{{ users.prometheus }}"
    run: >-
      /usr/bin/prometheus-node-exporter --web.listen-address={{ listen }}:{{ ports.exporter }} --no-collector.timex
      --collector.textfile.directory={{ state }}/prometheus-node-exporter
      {{ '--web.config.file=' ~ etc ~ '/exporter.yml' if plain_metrics == 'local' else '' }}
    also: |-
      ProtectHome=read-only
      ProtectProc=default
      SystemCallErrorNumber=EPERM

files:
  - {name: authority.pem, user: root, mode: "0444"}
  - {name: etcd.yml, user: "{{ users.etcd }}"}
  - {name: etcdctl.env, user: root}
  - {name: etcd.pem, from: machine.pem, user: "{{ users.etcd }}"}
  - {name: patroni.yml, user: "{{ users.postgres }}"}
  - {name: patroni.pem, from: machine.pem, user: "{{ users.postgres }}"}
  - {name: database.sql, user: "{{ users.postgres }}"}
  - {name: valkey.conf, user: "{{ users.valkey }}"}
  - {name: sentinel.conf, user: "{{ users.valkey }}"}
  - {name: valkey.pem, from: machine.pem, user: "{{ users.valkey }}"}
  - {name: node.toml, user: "{{ users.node }}"}
  - {name: node.env, user: "{{ users.node }}"}
  - {name: node.pem, from: machine.pem, user: "{{ users.node }}"}
  - {name: log.key, user: "{{ users.node }}"}
  - {name: nginx.conf, user: "{{ users.nginx }}"}
  - {name: nginx.pem, from: machine.pem, user: "{{ users.nginx }}"}
  - {name: public.pem, user: "{{ users.nginx }}"}
  - &certificate {name: prometheus.pem, from: machine.pem, user: "{{ users.prometheus }}"}
  - &exporter_tls {name: exporter.yml, from: web.yml, certificate: prometheus.pem, mutual: true, user: "{{ users.prometheus }}"}

backup_services:
  - name: zkp-backup   # backs up only the primary; mirrors the fence of a restored database in its data folder
    user: "{{ users.postgres }}"
    run: >-
      /opt/zkp-ledger/bin/zkp backups run --config {{ etc }}/backup.toml --pgdata {{ state }}/patroni/data
      --socket-folder {{ state }}/patroni --port {{ ports.postgres }}
      --pgbackrest-config {{ state }}/zkp-backup/pgbackrest.conf --metrics-file {{ backup_metrics }}
    also: |-
      EnvironmentFile={{ etc }}/backup.env
      ReadWritePaths=-{{ state }}/patroni
      RuntimeDirectory=zkp-backup
      ExecStartPre=+/bin/ln -sf {{ backup_metrics }} {{ state }}/prometheus-node-exporter/zkp-backup.prom
backup_files:
  - {name: backup.toml, user: "{{ users.postgres }}"}
  - {name: backup.env, user: "{{ users.postgres }}"}

# Of the machine in the group `monitoring`.
monitoring_services:
  - *exporter
  - name: prometheus
    user: "{{ users.prometheus }}"
    run: >-
      /usr/bin/prometheus --config.file={{ etc }}/prometheus.yml --storage.tsdb.path={{ state }}/prometheus
      --storage.tsdb.retention.time={{ metrics_retention_days }}d --web.listen-address=127.0.0.1:{{ ports.prometheus }}
  - name: prometheus-alertmanager
    user: "{{ users.prometheus }}"
    run: >-
      /usr/bin/prometheus-alertmanager --config.file={{ etc }}/alertmanager.yml --cluster.listen-address=
      --storage.path={{ state }}/prometheus-alertmanager --web.listen-address=127.0.0.1:{{ ports.alertmanager }}
monitoring_files:
  - {name: authority.pem, user: root, mode: "0444"}
  - *certificate
  - *exporter_tls
  - {name: prometheus.yml, user: "{{ users.prometheus }}"}
  - {name: alerts.yml, user: "{{ users.prometheus }}"}
  - {name: alertmanager.yml, user: "{{ users.prometheus }}"}
