# Lays out the ledger's cluster and updates it. Each run restarts the machines, one after the other.
- name: Before anything is changed
  hosts: ledger
  any_errors_fatal: true
  gather_facts: false
  tasks:
    - name: Check the regions
      ansible.builtin.import_role: {name: ledger, tasks_from: regions}
      tags: regions

- name: One machine at a time
  hosts: ledger
  serial: "{{ together | default(1) }}"
  any_errors_fatal: true
  gather_facts: false
  roles: [ledger]

- name: The whole cluster
  hosts: ledger
  gather_facts: false
  tags: system
  tasks:
    - name: Wait until every part answers
      ansible.builtin.include_role: {name: ledger, tasks_from: healthy}
    - name: See to the backups
      ansible.builtin.include_role: {name: ledger, tasks_from: backed_up}

- name: Prometheus
  hosts: monitoring
  gather_facts: false
  tasks:
    - name: Lay it out
      ansible.builtin.include_role: {name: ledger, tasks_from: monitoring}
