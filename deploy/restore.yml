# Rebuilds the database of the cluster from its backups. scripts/disaster-recovery.sh runs it.
# New machines get cluster.yml first. Until the restore has succeeded, the running cluster is not touched.
- name: Restore the database
  hosts: ledger
  gather_facts: false
  any_errors_fatal: true
  vars:
    first: "{{ restore_on | default(groups.ledger[0]) }}"   # a local LOCATION is a folder of this machine
    location: "{{ lookup('ansible.builtin.env', 'RESTORE_FROM') }}"
    time: "{{ lookup('ansible.builtin.env', 'RESTORE_TO_TIME') }}"
    label: "{{ lookup('ansible.builtin.env', 'RESTORE_BACKUP') }}"
    timeline: "{{ lookup('ansible.builtin.env', 'RESTORE_TIMELINE') }}"
    data: "{{ state }}/patroni/data"
  tasks:
    - name: Know the role's defaults
      ansible.builtin.import_role: {name: ledger, tasks_from: healthy}
      when: false
    - name: Restore beside the data, and check every log
      ansible.builtin.shell: >-
        set -a && . {{ etc }}/backup.env && cd / && runuser -u {{ users.postgres }} --
        /opt/zkp-ledger/bin/zkp backups restore --config {{ etc }}/backup.toml --into {{ data }}.restored --replace
        --restore-from {{ location | quote }} {{ '--to-time ' ~ time | quote if time else '' }}
        {{ '--backup ' ~ label | quote if label else '' }}
        {{ '--timeline ' ~ timeline | quote if timeline else '' }}
        {{ '--wal-from ' ~ wal_from | quote if wal_from is defined else '' }}
      when: inventory_hostname == first
      register: restored
      changed_when: true
    - name: Stop what uses the database
      ansible.builtin.systemd_service: {name: "{{ item }}", state: stopped}
      loop: [zkp-ledger, zkp-backup, patroni]
    - name: Move the former data aside
      ansible.builtin.shell:
        cmd: mv -T {{ data }} {{ data }}.before-$(date -u +%Y%m%dT%H%M%SZ)
        removes: "{{ data }}"
    - name: Put the restored data in its place
      ansible.builtin.command: {cmd: "mv -T {{ data }}.restored {{ data }}", creates: "{{ data }}"}
      when: inventory_hostname == first
    - name: Make Patroni forget the former database; the high-water marks stay
      ansible.builtin.shell: set -a && . {{ etc }}/etcdctl.env && etcdctl del --prefix /service/zkp-ledger/
      when: inventory_hostname == first
      changed_when: true
    - name: Start the primary
      ansible.builtin.systemd_service: {name: patroni, state: started}
      when: inventory_hostname == first
    - name: Wait until it leads
      ansible.builtin.uri:
        url: https://{{ address }}:{{ ports.patroni }}/primary
        ca_path: "{{ etc }}/authority.pem"
        client_cert: "{{ etc }}/patroni.pem"
        use_proxy: false
      register: leads
      until: leads.status == 200
      retries: 120
      delay: 5
      when: inventory_hostname == first
    - name: Start the rest
      ansible.builtin.systemd_service: {name: "{{ item }}", state: started}
      loop: [patroni, zkp-backup, zkp-ledger]
    - name: Result
      ansible.builtin.debug: {msg: "{{ restored.stderr_lines + restored.stdout_lines }}"}
      when: inventory_hostname == first
