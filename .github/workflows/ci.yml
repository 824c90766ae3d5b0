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
    runs-on: ubuntu-24.04
    # .ci/run installs Debian's packages, as root: Debian 12 has Apache 3.8. Some tests mount disks and make
    # network namespaces.
    container:
      image: node:26-bookworm
      options: --privileged --init
    timeout-minutes: 180
    env:
      IS_LONG: ${{ github.event_name == 'schedule' || github.event_name == 'workflow_dispatch' || github.ref_type == 'tag' }}
    steps:
      - uses: actions/checkout@v5
        with:
          fetch-depth: 0
      - run: git config --global --add safe.directory "$GITHUB_WORKSPACE"
      - uses: actions/setup-java@v5
        with:
          distribution: temurin
          java-version: 25
      - uses: stCarolas/setup-maven@v5.1
        with:
          maven-version: 3.10.3
      - uses: actions/setup-go@v6
        with:
          go-version-file: test/interop/go/go.mod
      - uses: mamba-org/setup-micromamba@v3
        with:
          micromamba-root-path: /opt/mamba
          environment-name: compilers
          create-args: --channel conda-forge gcc=16 python=3.15 pip
          init-shell: none
      # Only these two go on the PATH. This GCC has its own C library, and must use Debian's.
      - run: |
          bin=/opt/mamba/envs/compilers/bin
          printf '#!/bin/sh\nexec %s --sysroot=/ "$@"\n' "$bin/gcc" >/usr/local/bin/cc
          chmod +x /usr/local/bin/cc
          ln -s "$bin/python3" /usr/local/bin/python3
      - run: bash .ci/run ${{ env.IS_LONG == 'true' && '--long' || '' }}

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
          node-version: 26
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
          node-version: 26
      - run: npm run sim -- --seconds 3000
      - run: node scripts/bootstrap.mjs test/simulation/operator/main.ts --seed "$(date +%s)" --seeds 2000
