# In the repository's settings, the source of Pages must be "GitHub Actions".
name: Manual
on:
  push:
    branches: [main]
  workflow_dispatch:
permissions:
  contents: read
concurrency: manual
jobs:
  build:
    runs-on: ubuntu-latest
    timeout-minutes: 20
    steps:
      - uses: actions/checkout@v7
      - uses: actions/setup-python@v7
        with:
          python-version-file: .python-version
      - run: python -m pip install ".[docs]"
      - run: sphinx-build -W -d build/doctrees docs build/site
      - uses: actions/upload-pages-artifact@v5
        with:
          path: build/site
  publish:  # A job of its own, so that the installed packages never get these permissions.
    needs: build
    runs-on: ubuntu-latest
    timeout-minutes: 15
    permissions:
      pages: write
      id-token: write
    environment:
      name: github-pages
      url: ${{ steps.pages.outputs.page_url }}
    steps:
      - id: pages
        uses: actions/deploy-pages@v5
