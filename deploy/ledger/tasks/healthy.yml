- name: Every part answers
  block:
    - name: Ask etcd, PostgreSQL and node of each machine
      ansible.builtin.uri:
        url: https://{{ hostvars[item.0].address }}:{{ ports[item.1] }}{{ probes[item.1] }}
        ca_path: "{{ etc }}/authority.pem"
        client_cert: "{{ etc }}/node.pem"
      loop: "{{ machines | default(groups.ledger) | product(['etcd'] if restoring | bool else ['etcd', 'patroni', 'node']) }}"
      loop_control: {label: "{{ item.0 }} {{ item.1 }}"}
      register: asked
      until: asked is success
      retries: 90
      delay: 2
  rescue:
    - name: Say what does not
      ansible.builtin.fail:
        msg: >-
          Nothing more is changed, as {% for each in asked.results if each is failed %}{{ each.item[0] }}'s {{ each.item[1] }}{{ ', ' if not loop.last }}{% endfor %}
          did not answer for three minutes. journalctl says why, on that machine. If it is new, run the playbook for it alone first,
          with --limit; if no part of the cluster is needed now, for all machines at once, with -e together={{ groups.ledger | length }}.
