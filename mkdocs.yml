# Build with `.venv/bin/mkdocs build --strict`. Nothing uses the network if the package has the verifier page's runtime.
site_name: zkp_nb
site_description: Zero-knowledge proofs for DataFrames
docs_dir: docs
site_dir: dist/site
use_directory_urls: false
exclude_docs: |
  site/
  examples/
  screenshots.py
  lab_page.py
theme:
  name: material
  font: false
  features: [navigation.top, content.code.copy, toc.follow]
  palette:
    - media: "(prefers-color-scheme: light)"
      scheme: default
      primary: teal
    - media: "(prefers-color-scheme: dark)"
      scheme: slate
      primary: teal
hooks: [docs/site/hooks.py]
extra_css: [assets/extra.css]
plugins:
  - search
  - mkdocstrings:
      handlers:
        python:
          options:
            docstring_style: google
            docstring_options: {warn_unknown_params: false, warn_missing_types: false}
            show_root_heading: true
            show_root_full_path: false
            show_source: false
            show_signature_annotations: true
            separate_signature: true
            heading_level: 3
            members_order: source
            filters: ["!^_"]
markdown_extensions:
  - tables
  - admonition
  - attr_list
  - md_in_html
  - toc: {permalink: true}
  - pymdownx.highlight
  - pymdownx.superfences
validation:
  anchors: warn
not_in_nav: |
  tutorials/*.md
nav:
  - Start: index.md
  - Check in your browser: check-receipts.html
  - Frames:
      - notebook.md
      - trails.md
      - disclosure.md
      - supported.md
      - models.md
      - large-tables.md
  - Stories and methods:
      - publishing.md
      - methods.md
  - Servers:
      - server.md
      - deployment.md
  - Reference:
      - Policies, variables and Python: reference/index.md
      - reference/commands.md
      - reference/operations.md
      - benchmarks.md
      - compatibility.md
      - security.md
  - Development:
      - Architecture: architecture.md
      - design.md
      - Contributing: contributing.md
      - extending.md
      - testing.md
      - Changelog: changes.md
  - Specification:
      - Proofs:
          - specification/terms.md
          - specification/cryptographic-audit.md
          - specification/argument.md
          - specification/encodings.md
          - specification/programs.md
          - specification/statements.md
          - specification/plans.md
          - specification/methods.md
          - specification/shown-results.md
          - specification/explored-tables.md
          - specification/prepared-data.md
          - specification/result-lines.md
          - specification/row-counts.md
          - specification/kept-datasets.md
          - specification/key-backups.md
          - specification/signed-datasets.md
          - specification/trails.md
          - specification/deliveries.md
          - specification/questions.md
          - specification/privacy-review.md
          - specification/output-rules.md
          - specification/custody.md
          - specification/register.md
          - specification/bundles.md
          - specification/padding.md
          - specification/operations.md
          - specification/meaning.md
          - specification/conditions.md
          - specification/scans.md
          - specification/shared-circuits.md
          - specification/strict.md
          - specification/floats.md
          - specification/time-windows.md
          - specification/shortcuts.md
          - specification/lean-circuits.md
          - specification/distributions.md
          - specification/trees.md
          - specification/regression.md
          - specification/training.md
          - specification/strings.md
          - specification/facts.md
          - specification/row-operations.md
          - specification/column-operations.md
          - specification/aggregates.md
          - specification/joins.md
          - specification/partitions.md
          - specification/exactness.md
          - specification/type-safety.md
          - specification/openings.md
          - specification/ceremonies.md
          - specification/soundness.md
          - specification/kinds.md
          - specification/public-values.md
      - Formats and tools:
          - specification/versions.md
          - specification/cells.md
          - specification/receipts.md
          - specification/log.md
          - specification/audits.md
          - specification/compiler.md
          - specification/standard-methods.md
          - specification/views.md
          - specification/published-files.md
          - specification/recorded-steps.md
          - specification/sql.md
          - specification/file-formats.md
          - specification/table-formats.md
          - specification/exports.md
          - specification/workers.md
          - specification/http-api.md
          - specification/stack.md
          - specification/telemetry.md
      - Limits and rare cases:
          - specification/tracking.md
          - specification/disclosure-limits.md
          - specification/code-limits.md
          - specification/claim-limits.md
          - specification/large-limits.md
          - specification/story-limits.md
          - specification/method-limits.md
          - specification/standard-settings.md
          - specification/policies.md
          - specification/runbooks.md
          - specification/earlier-releases.md
      - Retired:
          - specification/retired/index.md
          - specification/retired/columns.md
          - specification/retired/windows.md
          - specification/retired/tables.md
