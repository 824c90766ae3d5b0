name: CI

on:
  push:
    branches: [main]
    tags: ["v*"]
  pull_request:
  schedule:
    - cron: "17 2 * * *"
  workflow_dispatch:

permissions:
  contents: read

jobs:
  tests:
    if: github.event_name != 'schedule'
    strategy:
      fail-fast: false
      # 20 is the oldest version that the client supports.
      matrix:
        node: [24, 20]
    runs-on: ubuntu-24.04
    # .ci/run installs Debian's packages, as root. Some tests mount disks and make network namespaces.
    container:
      image: node:${{ matrix.node }}-bookworm
      options: --privileged --init
    timeout-minutes: 90
    steps:
      - uses: actions/checkout@v5
        with:
          fetch-depth: 0
      - run: git config --global --add safe.directory "$GITHUB_WORKSPACE"
      - run: bash .ci/run

  laptops:
    if: github.event_name != 'schedule'
    strategy:
      fail-fast: false
      matrix:
        system: [macos-latest, windows-latest]
    runs-on: ${{ matrix.system }}
    timeout-minutes: 30
    steps:
      - uses: actions/checkout@v5
      - uses: actions/setup-node@v5
        with:
          node-version: 24
      - run: node scripts/bootstrap.mjs scripts/test.ts test/e2e/smoke_test.ts
      - if: runner.os == 'macOS'
        run: npm test
      # The test would be skipped without PowerShell.
      - if: runner.os == 'macOS'
        run: pwsh -Version && npm test -- test/e2e/cli/setup/powershell_completion_test.ts

  # Only here does Docker itself build the Dockerfile, with the stage that compiles.
  image:
    if: github.event_name != 'schedule'
    runs-on: ubuntu-24.04
    timeout-minutes: 30
    steps:
      - uses: actions/checkout@v5
      - run: docker compose -f packaging/container/compose.yaml up --wait --wait-timeout 300
      - run: docker run --rm --network zookeeper_default zoon zkCli.sh -server zk1 ls /

  new-seeds:
    if: github.event_name == 'schedule' || github.event_name == 'workflow_dispatch' || github.ref_type == 'tag'
    runs-on: ubuntu-24.04
    timeout-minutes: 90
    steps:
      - uses: actions/checkout@v5
      - uses: actions/setup-node@v5
        with:
          node-version: 24
      - run: npm run sim -- --seconds 3000
      - run: node scripts/bootstrap.mjs test/simulation/operator/main.ts --seed "$(date +%s)" --seeds 2000

  long:
    if: github.event_name == 'schedule' || github.event_name == 'workflow_dispatch' || github.ref_type == 'tag'
    runs-on: ubuntu-24.04
    container:
      image: node:24-bookworm
      options: --privileged --init
    timeout-minutes: 180
    steps:
      - uses: actions/checkout@v5
        with:
          fetch-depth: 0
      - run: git config --global --add safe.directory "$GITHUB_WORKSPACE"
      - run: bash .ci/run --long
