# Lays out what `files` and `services` list.

- name: Folders
  ansible.builtin.file: {path: "{{ item }}", state: directory, mode: "0755"}
  loop: ["{{ etc }}", "{{ state }}"]
- name: Folders of data
  ansible.builtin.file: {path: "{{ state }}/{{ item.name }}", state: directory, owner: "{{ item.user }}", mode: "0700"}
  loop: "{{ services }}"
  loop_control: {label: "{{ item.name }}"}
- name: The permit to create a database
  ansible.builtin.include_tasks: permit.yml
  when: files | selectattr('name', 'eq', 'log.key') | list | length > 0
- name: Settings and keys
  ansible.builtin.template:
    src: "{{ item.from | default(item.name) }}.j2"
    dest: "{{ item.folder | default(etc) }}/{{ item.name }}"
    owner: "{{ item.user }}"
    mode: "{{ item.mode | default('0400') }}"
  loop: "{{ files }}"
  loop_control: {label: "{{ item.name }}"}
  diff: false   # it would show secrets
- name: Units
  ansible.builtin.template: {src: unit.service.j2, dest: "{{ units }}/{{ item.name }}.service", mode: "0644"}
  loop: "{{ services }}"
  loop_control: {label: "{{ item.name }}"}
