# The node's package. It stops first where that changes: the other nodes do its work.

- name: Python, since Debian's is too old
  ansible.builtin.include_tasks: python.yml
- name: Package, where it is a wheel on this computer
  ansible.builtin.copy: {src: "{{ [here, package] | path_join }}", dest: /opt/, mode: "0644"}
  register: wheel
  when: package is search('\.whl$')
- name: See whether pip has something to do
  ansible.builtin.pip: {name: "{{ package }}", virtualenv: /opt/zkp-ledger}
  check_mode: true
  register: other
  when: wheel is skipped
- name: Finish the requests under way
  ansible.builtin.systemd_service: {name: zkp-ledger, state: stopped}
  when: member.stat.exists and (wheel is changed or other.changed | default(false) or upgrade | bool)
- name: Make room, as pip takes no other wheel of the same version
  ansible.builtin.pip: {name: zkp-nb, state: absent, virtualenv: /opt/zkp-ledger}
  when: wheel is changed
- name: Install it
  ansible.builtin.pip:
    name: "{{ package if wheel is skipped else '/opt/' ~ package | basename ~ '[cluster,tracing]' }}"
    virtualenv: /opt/zkp-ledger
    extra_args: "{{ '--upgrade --upgrade-strategy eager' if upgrade | bool else omit }}"
  when: not ansible_check_mode or wheel is skipped or wheel is changed   # pip cannot tell of a wheel before it tries
