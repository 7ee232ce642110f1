name: Wheels
on:
  push:
    tags: ["v*"]
  workflow_dispatch:
permissions:
  contents: read
jobs:
  build:
    runs-on: ubuntu-latest
    timeout-minutes: 30
    steps:
      - uses: actions/checkout@v7
      - uses: actions/setup-python@v7
        with:
          python-version-file: .python-version
      - run: python -m pip install -e ".[cc]" hatchling
      - name: The tag matches the version
        if: github.ref_type == 'tag'
        run: test "$(dscheck --version)" = "dscheck ${GITHUB_REF_NAME#v}"
      - run: python -m hatchling build --target sdist
      - run: python scripts/build_wheels.py
      - uses: actions/upload-artifact@v7
        with:
          name: dist
          path: dist
  test:
    needs: build
    strategy:
      fail-fast: false
      matrix:
        include:
          - {os: ubuntu-latest, tag: manylinux_2_17_x86_64}
          - {os: ubuntu-24.04-arm, tag: manylinux_2_17_aarch64}
          - {os: macos-latest, tag: macosx_11_0_arm64}
          - {os: macos-15-intel, tag: macosx_11_0_x86_64}
          - {os: windows-latest, tag: win_amd64}
    runs-on: ${{ matrix.os }}
    timeout-minutes: 45
    steps:
      - uses: actions/checkout@v7
      - uses: actions/setup-python@v7
        with:
          python-version-file: .python-version
      - uses: actions/download-artifact@v8
        with:
          name: dist
          path: dist
      - shell: bash
        run: python -m pip install --prefer-binary dist/*-${{ matrix.tag }}.whl pytest
      - shell: bash
        env:
          CC: no-compiler  # Only the wheel's own runtime can be used.
        run: |
          pytest -q tests/platforms
          dscheck check specs --engine native --quiet
