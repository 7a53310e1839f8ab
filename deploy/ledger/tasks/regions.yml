# Refuses machines with a `ledger_region` unless the ledger and its backups survive the loss of any one region.

- name: No region is indispensable
  vars: {problems: "{{ groups | ledger_region_problems(hostvars) }}"}
  ansible.builtin.assert:
    that: problems | length == 0
    fail_msg: >-
      {{ problems | join(' ') }} Put each of at least three machines into a region of its own.
      With only two regions, remove every ledger_region, and see "Two regions" in docs/deployment.md.
    quiet: true
  run_once: true
- name: The backups outlive any one region
  ansible.builtin.assert:
    that:
      - backups | bool and s3_endpoint != '' and s3_bucket != ''
      - s3_replicated | bool or s3_region not in endpoints.postgres | map(attribute='region')
    fail_msg: >-
      The backups could be lost with one region, since a machine has only those that it took as the primary.
      Set s3_endpoint, s3_bucket and s3_region to a bucket outside the machines' regions,
      or replicate the bucket to a second region and set `s3_replicated: true`.
    quiet: true
  run_once: true
  when: has_regions
