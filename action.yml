name: dscheck
description: Model-check specifications of distributed protocols and annotate failures in the pull request.
branding:
  icon: check-square
  color: blue
inputs:
  paths:
    description: The spec files and folders to check, one per line.
    default: "."
  arguments:
    description: Additional arguments for `dscheck check`, such as --timeout 60 or --strict, separated by white space.
    default: ""
  python-version:
    description: The version of Python that runs dscheck, 3.14 or newer. The job's own Python is not changed.
    default: "3.15"
outputs:
  report:
    description: The path of the JSON report, or empty if none was written.
    value: ${{ steps.check.outputs.report }}
  command:
    description: The path of the dscheck executable. Later steps also find it on the PATH.
    value: ${{ steps.install.outputs.command }}
runs:
  using: composite
  steps:
    - id: python
      uses: actions/setup-python@v7
      with:
        python-version: ${{ inputs.python-version }}
        update-environment: false
    - id: install
      shell: bash
      env:
        DSCHECK_PYTHON: ${{ steps.python.outputs.python-path }}
      run: |
        # On self-hosted Linux runners, this Python finds its shared library only through LD_LIBRARY_PATH.
        libraries="$(dirname "$DSCHECK_PYTHON")/../lib"
        export LD_LIBRARY_PATH="$libraries${LD_LIBRARY_PATH:+:$LD_LIBRARY_PATH}"
        venv=$(mktemp -d "${RUNNER_TEMP//\\//}/dscheck.XXXXXX")
        "$DSCHECK_PYTHON" -I -m venv "$venv"
        scripts="$venv/bin"
        if [ "$RUNNER_OS" = Windows ]; then scripts="$venv/Scripts"; fi
        "$scripts/python" -I -m pip install --quiet "$GITHUB_ACTION_PATH"
        # Only a launcher goes on the PATH, so that later steps keep their own python and pip.
        launcher="$venv/launcher"
        mkdir "$launcher"
        if [ "$RUNNER_OS" = Windows ]; then
          cp "$scripts/dscheck.exe" "$launcher"  # It contains the absolute path of its Python.
        else
          {
            echo '#!/usr/bin/env bash'
            printf 'export LD_LIBRARY_PATH=%q"${LD_LIBRARY_PATH:+:$LD_LIBRARY_PATH}"\n' "$libraries"
            printf 'exec %q "$@"\n' "$scripts/dscheck"
          } > "$launcher/dscheck"
          chmod +x "$launcher/dscheck"
        fi
        echo "$launcher" >> "$GITHUB_PATH"
        echo "command=$launcher/dscheck" >> "$GITHUB_OUTPUT"
    - id: check
      shell: bash
      env:
        DSCHECK_COMMAND: ${{ steps.install.outputs.command }}
        DSCHECK_PATHS: ${{ inputs.paths }}
        DSCHECK_ARGUMENTS: ${{ inputs.arguments }}
        PYTHONIOENCODING: utf-8
      run: |
        paths=()  # The bash of macOS has no `mapfile`.
        while IFS= read -r line; do
          if [[ "$line" == *[![:space:]]* ]]; then paths+=("$line"); fi
        done <<< "$DSCHECK_PATHS"
        read -r -d '' -a arguments <<< "$DSCHECK_ARGUMENTS" || true  # `read` fails at the end of its input.
        # A job may use the action several times, so each run gets its own folder.
        report="$(mktemp -d "${RUNNER_TEMP//\\//}/dscheck.XXXXXX")/dscheck.json"
        code=0
        "$DSCHECK_COMMAND" check "${arguments[@]}" --format json -o "$report" -- "${paths[@]}" || code=$?
        if [ -s "$report" ]; then
          echo "report=$report" >> "$GITHUB_OUTPUT"
          "$DSCHECK_COMMAND" report "$report"
          "$DSCHECK_COMMAND" report "$report" --format github
        fi
        exit "$code"
