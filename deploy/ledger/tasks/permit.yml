# Permits the first machine to create a database if the signing key is new, before any machine gets that key.
# A key is new if no machine has it, and no file beside the inventory records that it was deployed.

- name: A new signing key gets one database
  vars:
    key_hash: "{{ log_signing_key | trim | hash('sha256') }}"
    record: "{{ inventory_dir | default(here, true) }}/deployed-key-{{ key_hash[:16] }}"
  block:
    - name: See whether this key was deployed from here
      ansible.builtin.stat: {path: "{{ record }}"}
      delegate_to: localhost
      become: false
      register: recorded
    - name: See whether a machine has this key   # also one that --limit leaves out
      ansible.builtin.shell: test -e {{ etc }}/log.key && printf %s "$(cat {{ etc }}/log.key)" | sha256sum || true
      delegate_to: "{{ item }}"
      loop: "{{ groups.ledger }}"
      register: held
      changed_when: false
      check_mode: false
      ignore_unreachable: true
      when: not recorded.stat.exists
    - name: Permit a database
      ansible.builtin.copy: {dest: "{{ database_permit }}", content: "", owner: "{{ users.postgres }}", mode: "0600"}
      when:
        - inventory_hostname == groups.ledger[0] and not recorded.stat.exists and not restoring | bool
        - held.results | rejectattr('stdout', 'defined') | list | length == 0
        - held.results | selectattr('stdout', 'search', key_hash) | list | length == 0
    - name: Record that this key was deployed; keep that file with the inventory
      ansible.builtin.copy:
        dest: "{{ record }}"
        content: "While this file exists, the playbook creates no database for the signing key that it is named after.\n"
        mode: "0644"
      delegate_to: localhost
      become: false
      run_once: true
      register: recording
      failed_when: false
    - name: Say that the key is not recorded
      ansible.builtin.debug:
        msg: "Warning: {{ record }} cannot be written. On three new machines, always run the playbook with -e restoring=true."
      run_once: true
      when: recording.msg | default('') | length > 0
