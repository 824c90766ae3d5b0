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

env:
  # The tests with real processes that need no root, browser or compiler.
  PLATFORM_TESTS: >-
    test/conformance test/e2e/smoke_test.ts test/e2e/storage/kill9_test.ts test/e2e/server/workers_test.ts
    test/e2e/replication/chaos_test.ts test/e2e/cli/coordinate test/e2e/cli/ensemble/ensemble_tls_test.ts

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
      - uses: actions/checkout@v7
        with:
          fetch-depth: 0
      - run: git config --global --add safe.directory "$GITHUB_WORKSPACE"
      - uses: actions/setup-java@v6
        with:
          distribution: temurin
          java-version: 25
      - uses: stCarolas/setup-maven@v5.1
        with:
          maven-version: 3.10.3
      - uses: actions/setup-go@v7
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

  # Only real hardware reorders memory accesses as arm64 does. The emulator of .ci/run does not.
  arm64:
    runs-on: ubuntu-24.04-arm
    timeout-minutes: 30
    steps:
      - uses: actions/checkout@v7
      - uses: actions/setup-node@v7
        with:
          node-version: 26
      - run: npm test
      - run: npm test -- ${{ env.PLATFORM_TESTS }}

  # Only here do the tests run on Alpine itself, and not with Debian's musl.
  alpine:
    runs-on: ubuntu-24.04
    container:
      image: node:26-alpine
      options: --init
    timeout-minutes: 30
    steps:
      # The tests call these programs with the flags of GNU and util-linux.
      - run: apk add bash coreutils git procps util-linux
      - uses: actions/checkout@v7
      # Deno's install script refuses musl. Only the checks and a few other tests need Deno.
      - run: npm ci --ignore-scripts
      - run: npm test -- ${{ env.PLATFORM_TESTS }}

  laptops:
    if: github.event_name != 'schedule'
    strategy:
      fail-fast: false
      matrix:
        system: [macos-latest, windows-latest]
    runs-on: ${{ matrix.system }}
    timeout-minutes: 30
    steps:
      - uses: actions/checkout@v7
      - uses: actions/setup-node@v7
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
      - uses: actions/checkout@v7
      - run: docker compose -f packaging/container/compose.yaml up --wait --wait-timeout 300
      - run: docker run --rm --network zookeeper_default zoon zkCli.sh -server zk1 ls /

  new-seeds:
    if: github.event_name == 'schedule' || github.event_name == 'workflow_dispatch' || github.ref_type == 'tag'
    runs-on: ubuntu-24.04
    timeout-minutes: 90
    steps:
      - uses: actions/checkout@v7
      - uses: actions/setup-node@v7
        with:
          node-version: 26
      - run: npm run sim -- --seconds 3000
      - run: node scripts/bootstrap.mjs test/simulation/operator/main.ts --seed "$(date +%s)" --seeds 2000
