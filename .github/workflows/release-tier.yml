# Runs the release tier every week, on request, and for publish.yml: docs/internals/testing.md, "Continuous integration".
name: release tier

on:
  schedule:
    - cron: '17 3 * * 1'
  workflow_dispatch:
  workflow_call:

permissions:
  contents: read

jobs:
  list:
    runs-on: ubuntu-24.04
    outputs:
      jobs: ${{ steps.list.outputs.jobs }}
    steps:
      - uses: actions/checkout@v4
      - id: list
        run: echo "jobs=$(bash .ci/release --list | jq -Rnc '[inputs]')" >> "$GITHUB_OUTPUT"

  release:
    needs: list
    strategy:
      fail-fast: false
      matrix:
        job: ${{ fromJSON(needs.list.outputs.jobs) }}
    runs-on: ubuntu-24.04
    container:
      # The current Rails and Laravel need the Ruby and PHP of Debian 13.
      image: node:26-${{ matrix.job == 'backends' && 'trixie' || 'bookworm' }}
      # --init reaps the processes that the tests kill. Buildah and debootstrap have to mount.
      options: --init ${{ matrix.job == 'image' && '--privileged' || '' }}
    timeout-minutes: 45
    steps:
      - uses: actions/checkout@v4
        with:
          # The upgrade test builds the previous release from the history.
          fetch-depth: 0
      # In a container the checkout belongs to another user, and git rejects it.
      - run: git config --global --add safe.directory "$GITHUB_WORKSPACE"
      - uses: mamba-org/setup-micromamba@v2
        with:
          init-shell: none
      - if: matrix.job == 'backends'
        name: Install the current Django
        run: |
          apt-get update && apt-get install -y python3-venv
          python3 -m venv /opt/django
          /opt/django/bin/pip install django celery pyjwt redis requests
          echo /opt/django/bin >> "$GITHUB_PATH"
      - run: bash .ci/release ${{ matrix.job }}
