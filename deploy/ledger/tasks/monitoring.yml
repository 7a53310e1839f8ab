# Prometheus and Alertmanager, on one of the cluster's machines or another one.

- name: Packages
  tags: system
  ansible.builtin.apt:
    name: [prometheus, prometheus-alertmanager, prometheus-node-exporter]
    state: "{{ 'latest' if upgrade | bool else 'present' }}"
    update_cache: true
    install_recommends: false
    policy_rc_d: 101   # starts nothing
- name: Settings and units
  ansible.builtin.include_tasks: settings.yml
  vars: {files: "{{ monitoring_files }}", services: "{{ monitoring_services }}"}
- name: Start anew what has changed
  tags: system
  block:
    - name: See what changed
      ansible.builtin.include_tasks: changed.yml
      vars: {services: "{{ monitoring_services }}"}
    - name: Restart
      ansible.builtin.systemd_service: {name: "{{ item.name }}", state: restarted, enabled: true, daemon_reload: true}
      loop: "{{ monitoring_services }}"
      loop_control: {label: "{{ item.name }}"}
      when: item.name in newer.stdout_lines
    - name: Wait until Prometheus answers
      ansible.builtin.uri: {url: "http://127.0.0.1:{{ ports.prometheus }}/-/ready"}
      register: asked
      until: asked is success
      retries: 60
      delay: 2
