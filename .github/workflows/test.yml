# Checks every pull request and every commit on main: docs/internals/testing.md, "Continuous integration".
name: test

on:
  pull_request:
  push:
    branches: [main]

permissions:
  contents: read

concurrency:
  group: test-${{ github.ref }}
  cancel-in-progress: ${{ github.event_name == 'pull_request' }}

jobs:
  linux:
    strategy:
      fail-fast: false
      matrix:
        jobs: [test, lint typecheck build, fleet, browser, integration]
    runs-on: ubuntu-24.04
    container:
      image: node:26-bookworm
      # Reaps the processes that the tests kill.
      options: --init
    timeout-minutes: 45
    steps:
      - uses: actions/checkout@v4
      - run: bash .ci/run ${{ matrix.jobs }}

  other-systems:
    strategy:
      fail-fast: false
      matrix:
        os: [macos-latest, windows-latest]
    runs-on: ${{ matrix.os }}
    timeout-minutes: 30
    steps:
      - uses: actions/checkout@v4
      - uses: actions/setup-node@v4
        with:
          node-version: 26
      - run: npm ci
      - run: npm test
      - run: npm run test:integration
