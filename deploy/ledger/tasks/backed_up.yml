- name: See whether this machine has the primary
  ansible.builtin.uri:
    url: https://{{ address }}:{{ ports.patroni }}/primary
    ca_path: "{{ etc }}/authority.pem"
    client_cert: "{{ etc }}/patroni.pem"
    use_proxy: false
    status_code: [200, 503]
  register: is_primary
  when: backups and not restoring | bool
- name: Wait for a verified backup in each repository, so that a wrong key shows; if none comes, read journalctl -u zkp-backup on the primary
  ansible.builtin.command: {cmd: "grep -E '^zkp_backup_(time_seconds|fenced 1)' {{ backup_metrics }}"}
  register: backed_up
  # A fenced database takes no backup.
  until: backed_up.stdout is search('fenced') or backed_up.stdout.count('time_seconds') == (2 if s3_bucket else 1)
  retries: 360
  delay: 10
  changed_when: false
  when: backups and not restoring | bool and not ansible_check_mode and is_primary.status | default(0) == 200
- name: End the backups that were made before
  ansible.builtin.command: {cmd: systemctl disable --now zkp-backup, removes: "{{ units }}/multi-user.target.wants/zkp-backup.service"}
  when: not backups
- name: Backups
  ansible.builtin.debug: {msg: "There are no backups: set s3_endpoint and s3_bucket, or `backups: true` for local ones."}
  when: not backups
  run_once: true
