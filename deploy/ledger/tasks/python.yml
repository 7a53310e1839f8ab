# The node's environment, made anew if it has another Python than `node_python`.

- name: uv, which finds or downloads that Python
  ansible.builtin.pip: {name: uv, virtualenv: /opt/zkp-ledger-uv, virtualenv_command: /usr/bin/python3 -m venv}
- name: See which Python the environment was made for
  ansible.builtin.command: {argv: [grep, -qxF, "{{ node_python }}", /opt/zkp-ledger/.python-version]}
  register: made_for
  check_mode: false
  changed_when: false
  failed_when: false
- name: A new environment
  when: made_for.rc != 0
  environment:
    UV_PYTHON_INSTALL_DIR: /opt/zkp-ledger-python   # The services' users cannot read root's home.
  block:
    - name: Get the Python while the node still serves
      ansible.builtin.command:
        argv: [/opt/zkp-ledger-uv/bin/uv, run, --no-project, --python, "{{ node_python }}", python, --version]
    - name: Finish the requests under way
      ansible.builtin.systemd_service: {name: zkp-ledger, state: stopped}
      when: member.stat.exists
    - name: Replace the environment
      ansible.builtin.command:
        argv: [/opt/zkp-ledger-uv/bin/uv, venv, --clear, --seed, --python, "{{ node_python }}", /opt/zkp-ledger]
    - name: Note its Python
      ansible.builtin.copy: {dest: /opt/zkp-ledger/.python-version, content: "{{ node_python }}\n", mode: "0644"}
