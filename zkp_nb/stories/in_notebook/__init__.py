"""Methods and stories inside a notebook or a script: marks, publishing, and the files that JupyterLab shows."""
