# This workflow passes actionlint, but has never run. See docs/internals/releasing.md.
name: CI

on:
  push:
    branches: [main]
    tags: ['v[0-9]*']
  pull_request:
  schedule:
    - cron: '23 18 * * 6'
  workflow_dispatch:

permissions:
  contents: read

concurrency:
  group: ${{ github.event_name }}-${{ github.ref }}
  cancel-in-progress: ${{ github.event_name == 'pull_request' }}

env:
  DEVCONTAINER: '@devcontainers/cli@0.93.0'

jobs:
  check:
    strategy:
      fail-fast: false
      matrix:
        os: [ubuntu-24.04, windows-latest, macos-latest]
    runs-on: ${{ matrix.os }}
    timeout-minutes: 30
    steps:
      - uses: actions/checkout@v6
      - uses: actions/setup-node@v6
        with: { node-version: 24, cache: npm }
      - run: npm run check
      # Neither runner can start Linux containers. The Windows image has MySQL, but no Redis.
      - if: runner.os == 'macOS'
        run: brew install redis
      - if: runner.os != 'Linux'
        run: npm run build
      - if: runner.os == 'macOS'
        run: node bin/dlab.mjs run redis-lock --runtime processes
      - if: runner.os == 'Windows'
        run: node bin/dlab.mjs run xa --scene all-or-none --runtime processes

  test:
    runs-on: ubuntu-24.04
    timeout-minutes: 120
    steps:
      - uses: actions/checkout@v6
      - run: npx --yes "$DEVCONTAINER" up --workspace-folder .
      - run: npx --yes "$DEVCONTAINER" exec --workspace-folder . sh -c 'npm test -- all'
      - if: failure()
        uses: actions/upload-artifact@v6
        with: { name: test-screenshots, path: out/screenshots }

  prove:
    if: github.event_name == 'schedule' || github.event_name == 'workflow_dispatch'
    strategy:
      fail-fast: false
      matrix:
        shard: [1, 2, 3, 4, 5, 6, 7, 8]
    runs-on: ubuntu-24.04
    timeout-minutes: 360
    env:
      SHARD: ${{ matrix.shard }}/${{ strategy.job-total }}
    steps:
      - uses: actions/checkout@v6
      - run: npx --yes "$DEVCONTAINER" up --workspace-folder .
      - run: npx --yes "$DEVCONTAINER" exec --workspace-folder . sh -c "npm run prove -- --shard $SHARD"
      - if: failure()
        uses: actions/upload-artifact@v6
        with: { name: 'prove-${{ matrix.shard }}-screenshots', path: out/screenshots }

  smoke:
    runs-on: ubuntu-24.04
    timeout-minutes: 45
    env:
      TAG: ${{ github.ref_type == 'tag' && github.ref_name || '' }}
    steps:
      - uses: actions/checkout@v6
      - uses: actions/setup-node@v6
        with: { node-version: 24 }
      - name: Download desktop VS Code
        shell: bash
        run: curl -fsSL https://update.code.visualstudio.com/latest/linux-x64/stable | tar -xz -C "$RUNNER_TEMP"
      - run: >-
          xvfb-run --auto-servernum --server-args='-screen 0 1600x1000x24'
          npm run release -- --desktop "$RUNNER_TEMP/VSCode-linux-x64" --official-images
          --tag="$TAG" --repository "$GITHUB_SERVER_URL/$GITHUB_REPOSITORY"
      - uses: actions/upload-artifact@v6
        with: { name: packages, path: out/release, if-no-files-found: error }
      - if: failure()
        uses: actions/upload-artifact@v6
        with: { name: smoke-screenshots, path: out/screenshots }

  attach:
    if: github.event_name == 'push' && github.ref_type == 'tag'
    needs: [check, test, smoke]
    runs-on: ubuntu-24.04
    timeout-minutes: 10
    permissions:
      contents: write
    env:
      GH_TOKEN: ${{ github.token }}
      GH_REPO: ${{ github.repository }}
    steps:
      - uses: actions/download-artifact@v7
        with: { name: packages }
      - run: gh release create "$GITHUB_REF_NAME" ./*.vsix ./*.tgz --verify-tag --notes-file notes.md
