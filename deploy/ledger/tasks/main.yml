# A machine, from whatever it was to a working member. What is tagged "system" needs root and systemd.

- name: The machine must not be the second one to be away
  tags: system
  block:
    - name: See whether it is a member already
      ansible.builtin.stat: {path: "{{ state }}/etcd/data/member"}
      register: member
    - name: Wait until every part of the other machines answers
      ansible.builtin.include_tasks: healthy.yml
      vars: {machines: "{{ others }}"}
      when: alone and member.stat.exists

- name: Programs
  tags: system
  block:
    - name: Folder of PostgreSQL's settings
      ansible.builtin.file: {path: /etc/postgresql-common, state: directory, mode: "0755"}
    - name: PostgreSQL's package is to make no database of its own
      ansible.builtin.copy:
        dest: /etc/postgresql-common/createcluster.conf
        content: "create_main_cluster = false\n"
        mode: "0644"
    - name: Packages
      ansible.builtin.apt:
        name: [etcd-server, etcd-client, postgresql-17, patroni, python3-etcd, valkey-server, valkey-sentinel, nginx-light,
          prometheus-node-exporter, python3-venv, python3-packaging]
        state: "{{ 'latest' if upgrade | bool else 'present' }}"
        update_cache: true
        install_recommends: false
        policy_rc_d: 101   # starts nothing
    - name: The node's user
      ansible.builtin.user: {name: "{{ users.node }}", system: true, home: "{{ state }}/zkp-ledger", create_home: false}
    - name: The node
      ansible.builtin.include_tasks: node.yml

- name: Settings and units
  ansible.builtin.include_tasks: settings.yml
- name: Backups
  ansible.builtin.include_tasks: backups.yml
  when: backups

- name: Start anew what has changed
  tags: system
  block:
    - name: The set-up with which the node proves
      ansible.builtin.include_tasks: powers.yml
      when: powers | length > 0
    - name: Join the cluster that runs
      ansible.builtin.include_tasks: join.yml
      when: alone and not member.stat.exists
    - name: See what changed
      ansible.builtin.include_tasks: changed.yml
    - name: Finish the requests under way; the other nodes get the rest
      ansible.builtin.systemd_service: {name: zkp-ledger, state: stopped}
      when: newer.stdout | length > 0
    - name: Restart
      ansible.builtin.systemd_service:
        name: "{{ item.name }}"
        state: "{{ 'reloaded' if item.name == 'nginx' and member.stat.exists and not upgrade | bool else 'restarted' }}"
        enabled: true
        daemon_reload: true
        no_block: "{{ not alone }}"   # the first etcd waits for the second
      loop: "{{ services }}"
      loop_control: {label: "{{ item.name }}"}
      when: newer.stdout | length > 0
    - name: Wait until every part of the cluster answers
      ansible.builtin.include_tasks: healthy.yml
      when: alone
    - name: Make a changed ceremony the cluster's   # a starting node replaces only a development setup
      ansible.builtin.command: >-
        systemd-run --pipe --wait -q -p User={{ users.node }} -p EnvironmentFile={{ etc }}/node.env
        /opt/zkp-ledger/bin/zkp setup cluster {{ state }}/zkp-ledger/setup.powers --config {{ etc }}/node.toml
      register: chosen
      until: chosen is succeeded   # the database may be starting
      retries: 12
      changed_when: true
      when: powers | length > 0 and powers_file is changed and member.stat.exists
