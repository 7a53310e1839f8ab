# Stops the machines of `drill_region` as a crash would, or starts them again. disaster-recovery.sh --drill-region runs it,
# first with --tags take-out and then with --tags bring-back.
- name: One region
  hosts: ledger
  gather_facts: false
  any_errors_fatal: true
  vars:
    is_chosen: "{{ ledger_region | default('') == drill_region }}"
    units_to_stop: "{{ services | map(attribute='name') | join(' ') }}"
  tasks:
    - name: The region exists
      ansible.builtin.assert:
        that: drill_region in endpoints.postgres | map(attribute='region')
        fail_msg: "No machine has `ledger_region: {{ drill_region }}`."
        quiet: true
      run_once: true
      tags: [take-out, bring-back]
    - name: The region must not be the second one to be away
      ansible.builtin.import_role: {name: ledger, tasks_from: healthy}
      tags: take-out
    - name: Kill its services   # frozen first, so that none can hand over its role
      ansible.builtin.shell: |
        systemctl kill --signal=SIGSTOP {{ units_to_stop }}
        systemctl kill --signal=SIGKILL {{ units_to_stop }}
        systemctl stop {{ units_to_stop }}
      changed_when: true
      when: is_chosen
      tags: take-out
    - name: Start its services
      ansible.builtin.systemd_service: {name: "{{ item.name }}", state: started}
      loop: "{{ services }}"
      loop_control: {label: "{{ item.name }}"}
      when: is_chosen
      tags: bring-back
    - name: Wait until every part answers
      ansible.builtin.import_role: {name: ledger, tasks_from: healthy}
      tags: bring-back
