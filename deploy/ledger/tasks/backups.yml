# What the database's backups need on each machine, before PostgreSQL starts with archive.yml.j2.

- name: pgBackRest reaches S3 only over TLS
  ansible.builtin.assert:
    that: s3_endpoint == '' or s3_endpoint is match('https://')
    fail_msg: s3_endpoint must begin with https://. Name a certificate authority of your own with s3_authority.
    quiet: true
- name: The passphrase is long, and needs no quotes in backup.env
  ansible.builtin.assert:
    that: backup_passphrase == '' or backup_passphrase | string is regex('^[A-Za-z0-9+/=_.-]{16,}\\Z')
    fail_msg: backup_passphrase needs at least 16 letters, digits or characters of +/=_.- as from `openssl rand -hex 32`.
    quiet: true
- name: Settings
  ansible.builtin.include_tasks: settings.yml
  vars: {files: "{{ backup_files }}", services: []}
- name: Programs
  tags: system
  block:
    - name: Packages; rclone reads the backups of release 0.1.0
      ansible.builtin.apt: {name: [pgbackrest, rclone], state: "{{ 'latest' if upgrade | bool else 'present' }}"}
    - name: Stop the timer of release 0.1.0
      ansible.builtin.command: {cmd: systemctl disable --now zkp-backup.timer, removes: "{{ units }}/zkp-backup.timer"}
    - name: Remove the timer and the scripts of release 0.1.0
      ansible.builtin.file: {path: "{{ item }}", state: absent}
      loop: ["{{ units }}/zkp-backup.timer", /usr/local/bin/zkp-backup, /usr/local/bin/zkp-restore]
