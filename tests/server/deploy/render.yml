# What the playbook would lay out on each machine, as one JSON file for each: a task for every file takes a minute.
- name: Render
  hosts: all
  gather_facts: false
  tasks:
    - name: Know the role's defaults, over which the inventory wins
      ansible.builtin.import_role: {name: "{{ deploy }}/ledger", tasks_from: healthy}
      when: false
    - name: Files by their path
      ansible.builtin.copy:
        dest: "{{ folder }}/{{ inventory_hostname }}.json"
        mode: "0600"
        content: >-
          {%- set found, member = {}, inventory_hostname in groups.ledger -%}
          {%- set watches = inventory_hostname in groups.monitoring | default([]) -%}
          {%- for item in (files if member else []) + (backup_files if member and backups else [])
                + (monitoring_files if watches else []) -%}
          {%- set name = deploy ~ '/ledger/templates/' ~ item.from | default(item.name) ~ '.j2' -%}
          {%- set text = lookup('ansible.builtin.template', name, template_vars={'item': item}) -%}
          {%- set _ = found.update({item.folder | default(etc) ~ '/' ~ item.name: text}) -%}
          {%- endfor -%}
          {%- for item in (services if member else []) + (monitoring_services if watches else []) -%}
          {%- set name = deploy ~ '/ledger/templates/unit.service.j2' -%}
          {%- set text = lookup('ansible.builtin.template', name, template_vars={'item': item}) -%}
          {%- set _ = found.update({units ~ '/' ~ item.name ~ '.service': text}) -%}
          {%- endfor -%}
          {{ found | to_json }}
