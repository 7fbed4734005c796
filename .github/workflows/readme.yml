# Runs the README's commands as a newcomer does: with Rust and an npm registry, and without
# PostgreSQL or any cache.
name: README

on:
  push:
    branches: [main]
  pull_request:
  # The systems and Rust change without a commit of ours.
  schedule:
    - cron: "17 4 * * 1"
  workflow_dispatch:
  workflow_call:

permissions:
  contents: read

defaults:
  run:
    shell: bash

jobs:
  # A container lacks the libraries and tools that the runner itself has.
  linux:
    name: ${{ matrix.image }} on ${{ matrix.runner }}
    strategy:
      fail-fast: false
      matrix:
        runner: [ubuntu-24.04, ubuntu-24.04-arm]
        image: ["debian:stable-slim", "ubuntu:rolling"]
    runs-on: ${{ matrix.runner }}
    timeout-minutes: 60
    container:
      image: ${{ matrix.image }}
      # Like a real machine, it collects ended processes and has shared memory.
      options: --init --shm-size 1g
    steps:
      - name: Install what Rust needs
        run: |
          apt-get update
          apt-get install --yes --no-install-recommends ca-certificates gcc git libc6-dev rustup
      - uses: actions/checkout@v5
        with:
          persist-credentials: false
      # The build of PostgreSQL that brings its own libraries comes from npm's registry.
      - uses: actions/setup-node@v6
        with:
          node-version: 26
          package-manager-cache: false
      - run: echo "NPM_CONFIG_REGISTRY=$(npm config get registry)" >>"$GITHUB_ENV"
      - name: Give the checkout and Rust to a plain user
        run: |
          useradd --create-home newcomer
          chown --recursive newcomer .
          runuser --user newcomer -- rustup toolchain install stable --profile minimal
      - run: runuser --user newcomer -- cargo xtask demo
      - run: runuser --user newcomer -- cargo xtask test
      - name: Check that PostgreSQL was downloaded
        run: ls ~newcomer/.cache/postrider/postgresql/*/bin/postgres

  macos:
    strategy:
      fail-fast: false
      matrix:
        runner: [macos-15, macos-15-intel]
    runs-on: ${{ matrix.runner }}
    timeout-minutes: 60
    steps:
      - uses: actions/checkout@v5
        with:
          persist-credentials: false
      - run: rustup toolchain install stable --profile minimal
      # The runner's npm needs the library that the next step removes.
      - run: echo "NPM_CONFIG_REGISTRY=$(npm config get registry)" >>"$GITHUB_ENV"
      - name: Remove Homebrew's OpenSSL, which most Macs lack
        run: brew uninstall --force --ignore-dependencies openssl@3
      - run: cargo xtask demo
      - run: cargo xtask test
      - name: Check that PostgreSQL was downloaded
        run: ls ~/.cache/postrider/postgresql/*/bin/postgres

  # The runner's account is an administrator, whose rights the demo must drop for PostgreSQL.
  windows:
    runs-on: windows-2025
    timeout-minutes: 60
    defaults:
      run:
        shell: pwsh
    steps:
      - uses: actions/checkout@v5
        with:
          persist-credentials: false
      - run: rustup toolchain install stable --profile minimal
      - name: Remove the runner's PostgreSQL
        run: |
          Remove-Item -Recurse -Force "$env:ProgramFiles\PostgreSQL"
      - run: cargo run -- demo
      - name: Check that PostgreSQL was downloaded
        run: |
          Resolve-Path "$env:LOCALAPPDATA\postrider\postgresql\17\bin\postgres.exe"
