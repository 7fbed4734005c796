# Pushing a tag `vVERSION` builds, tests, signs and publishes a release. A manual run stops after
# the tests. The variable REGISTRIES names the registries: see packaging/README.md.
name: Release

on:
  push:
    tags: ["v*"]
  workflow_dispatch:

permissions:
  contents: read

concurrency: release-${{ github.ref }}

defaults:
  run:
    shell: bash

env:
  RUSTUP_TOOLCHAIN: "1.100"
  # Trusted publishing needs 11.5.1, and staging 11.15.
  NPM_VERSION: "11.19.1"
  PYTHONUTF8: "1"
  PYTHONUNBUFFERED: "1"

jobs:
  # The platforms come from the table in packaging/platforms.py.
  plan:
    runs-on: ubuntu-24.04
    timeout-minutes: 5
    outputs:
      platforms: ${{ steps.plan.outputs.platforms }}
      registries: ${{ steps.plan.outputs.registries }}
    steps:
      - uses: actions/checkout@v5
        with:
          persist-credentials: false
      - uses: actions/setup-python@v6
        with:
          python-version-file: .python-version
      - id: plan
        env:
          REGISTRIES: ${{ vars.REGISTRIES }}
        run: python3 packaging/release.py plan >>"$GITHUB_OUTPUT"

  readme:
    uses: ./.github/workflows/readme.yml

  build:
    name: build ${{ matrix.name }}
    needs: plan
    strategy:
      fail-fast: false
      matrix:
        include: ${{ fromJSON(needs.plan.outputs.platforms) }}
    runs-on: ${{ matrix.runner }}
    timeout-minutes: 90
    steps:
      # The program contains its SQL, which must be the same on every platform.
      - run: git config --global core.autocrlf false
      - uses: actions/checkout@v5
        with:
          persist-credentials: false
      - uses: ./.github/actions/toolchains
      - run: rustup toolchain install "$RUSTUP_TOOLCHAIN" --profile minimal --target ${{ matrix.rust }}
      # Only Linux needs the tools that xtask installs.
      - if: runner.os == 'Linux'
        run: cargo xtask package program ${{ matrix.is_musl && '--musl' || '' }}
      - if: runner.os != 'Linux'
        run: python packaging/package.py program
      - name: Build and run the image
        if: runner.os == 'Linux' && !matrix.is_musl
        run: |
          docker build --file deploy/Dockerfile --build-context program=target/portable --tag postrider .
          docker run --rm postrider --version
          for sink in kafka pubsub sns sqs; do docker run --rm postrider subscriptions sinks "$sink"; done
          docker save --output image.tar postrider
      - uses: actions/upload-artifact@v5
        with:
          name: program-${{ matrix.name }}
          # target/portable is for the image, which has glibc.
          path: ${{ matrix.is_musl && format('target/{0}/release/postrider', matrix.rust) || 'target/portable/postrider*' }}
          if-no-files-found: error
      - uses: actions/upload-artifact@v5
        if: runner.os == 'Linux' && !matrix.is_musl
        with:
          name: image-${{ matrix.name }}
          path: image.tar
          if-no-files-found: error

  # One job makes all packages, so every system tests the very files that are published.
  package:
    needs: build
    runs-on: ubuntu-24.04
    timeout-minutes: 30
    steps:
      - uses: actions/checkout@v5
        with:
          persist-credentials: false
      - uses: ./.github/actions/toolchains
      - uses: actions/download-artifact@v6
        with:
          pattern: program-*
          path: target
      - name: Install Rust, and what the programs of other platforms need
        run: |
          rustup toolchain install "$RUSTUP_TOOLCHAIN" --profile minimal
          sudo apt-get update
          sudo apt-get install --yes --no-install-recommends libc6-arm64-cross mingw-w64-common qemu-user
      - name: Package the programs and the libraries
        run: |
          programs=(target/program-*/postrider*)
          chmod +x "${programs[@]}"
          cargo xtask package "${programs[@]/#/--program=}"
      - uses: actions/upload-artifact@v5
        with:
          name: dist
          path: target/dist
          if-no-files-found: error

  test:
    name: test ${{ matrix.name }}
    needs: [plan, package]
    strategy:
      fail-fast: false
      matrix:
        include: ${{ fromJSON(needs.plan.outputs.platforms) }}
    runs-on: ${{ matrix.runner }}
    timeout-minutes: 90
    steps:
      - uses: actions/checkout@v5
        with:
          # Cargo cannot install from a shallow clone.
          fetch-depth: 0
          persist-credentials: false
      - uses: ./.github/actions/toolchains
      - uses: actions/download-artifact@v6
        with:
          name: dist
          path: target/dist
      - name: Install and test the packages, their sinks and the sources
        if: runner.os == 'Linux' && !matrix.is_musl
        run: |
          rustup toolchain install "$RUSTUP_TOOLCHAIN" --profile minimal
          sudo apt-get update
          sudo apt-get install --yes --no-install-recommends openssl postgresql
          npm install --global "npm@$NPM_VERSION"
          cargo xtask test-install
      # Not the job's `container`, because actions do not run in Alpine on ARM. `--init` reaps the
      # processes that the tests kill.
      - name: Install and test the packages on Alpine
        if: matrix.is_musl
        run: |
          docker run --rm --init --volume "$PWD:/postrider" --workdir /postrider \
            --volume "$(dirname "$(command -v mvn)")/..:/maven" \
            --env NPM_VERSION --env PYTHONUTF8 --env PYTHONUNBUFFERED python:3.15-alpine sh -euc '
              apk add --no-cache binutils nodejs-current npm openjdk25-jdk postgresql
              npm install --global "npm@$NPM_VERSION"
              export PATH="/maven/bin:$PATH"
              python packaging/test_install.py binaries handlers'
      # The archive brings no PostgreSQL. The Windows runner has one.
      - if: runner.os == 'macOS'
        run: brew install postgresql@17
      - name: Install and test the packages
        if: runner.os != 'Linux'
        run: python packaging/test_install.py binaries handlers

  # Separate from the build, so that no dependency's code runs with the right to sign.
  sign:
    name: sign ${{ matrix.name }}
    if: github.event_name == 'push'
    needs: [plan, readme, test]
    strategy:
      fail-fast: false
      matrix:
        include: ${{ fromJSON(needs.plan.outputs.platforms) }}
    runs-on: ubuntu-24.04
    timeout-minutes: 10
    permissions:
      attestations: write
      contents: read
      id-token: write
    steps:
      - uses: actions/download-artifact@v6
        with:
          name: dist
      - uses: actions/attest-build-provenance@v3
        if: strategy.job-index == 0
        with:
          subject-path: postrider*
      - uses: actions/attest-sbom@v3
        with:
          subject-path: ${{ matrix.packages }}
          sbom-path: ${{ matrix.stem }}.cdx.json

  release:
    needs: sign
    runs-on: ubuntu-24.04
    timeout-minutes: 10
    permissions:
      contents: write
    steps:
      - uses: actions/download-artifact@v6
        with:
          name: dist
      - name: Create the release
        env:
          GH_TOKEN: ${{ github.token }}
          GH_REPO: ${{ github.repository }}
          IS_PRERELEASE: ${{ contains(github.ref_name, '-') }}
        run: |
          gh release create "$GITHUB_REF_NAME" ./* --verify-tag --prerelease="$IS_PRERELEASE" \
            --notes "See [the changelog]($GITHUB_SERVER_URL/$GH_REPO/blob/$GITHUB_REF_NAME/CHANGELOG.md)."

  # One job per registry, so that a failed upload can be rerun alone. All but Maven Central trust
  # this job's identity. They need a token only to create a package.
  publish:
    if: needs.plan.outputs.registries != '[]'
    needs: [plan, release]
    strategy:
      fail-fast: false
      matrix:
        registry: ${{ fromJSON(needs.plan.outputs.registries) }}
    runs-on: ubuntu-24.04
    # After five new crates, the registry takes one every ten minutes.
    timeout-minutes: ${{ matrix.registry == 'crates' && 300 || 30 }}
    environment: release
    permissions:
      contents: read
      id-token: write
    env:
      HAS_CRATES_TOKEN: ${{ secrets.CARGO_REGISTRY_TOKEN != '' }}
    steps:
      - uses: actions/checkout@v5
        with:
          persist-credentials: false
      - uses: actions/download-artifact@v6
        with:
          name: dist
          path: target/dist
      - uses: actions/setup-python@v6
        with:
          python-version-file: .python-version
      - id: crates
        if: matrix.registry == 'crates' && env.HAS_CRATES_TOKEN == 'false'
        uses: rust-lang/crates-io-auth-action@v1
      - name: Publish the crates
        if: matrix.registry == 'crates'
        env:
          CARGO_REGISTRY_TOKEN: ${{ secrets.CARGO_REGISTRY_TOKEN || steps.crates.outputs.token }}
        run: |
          rustup toolchain install "$RUSTUP_TOOLCHAIN" --profile minimal
          python3 packaging/release.py crates
      - name: Publish the wheels
        if: matrix.registry == 'pypi'
        env:
          TWINE_PASSWORD: ${{ secrets.PYPI_TOKEN }}
        # Twine uses trusted publishing only if the variable is absent.
        run: |
          [ -n "$TWINE_PASSWORD" ] || unset TWINE_PASSWORD
          pipx run twine==7.0.0 upload --non-interactive --skip-existing target/dist/*.whl
      - if: matrix.registry == 'npm'
        uses: actions/setup-node@v6
        with:
          node-version: 26
          package-manager-cache: false
      - name: Publish the npm packages
        if: matrix.registry == 'npm'
        env:
          NPM_TOKEN: ${{ secrets.NPM_TOKEN }}
        run: |
          npm install --global "npm@$NPM_VERSION"
          registry=$(npm config get registry)
          [ -z "$NPM_TOKEN" ] || echo "${registry#https:}:_authToken=\${NPM_TOKEN}" >>~/.npmrc
          python3 packaging/release.py npm
      - name: Publish the Java artifacts
        if: matrix.registry == 'maven'
        env:
          MAVEN_CENTRAL_URL: ${{ vars.MAVEN_CENTRAL_URL }}
          MAVEN_CENTRAL_TOKEN: ${{ secrets.MAVEN_CENTRAL_TOKEN }}
          MAVEN_GPG_KEY: ${{ secrets.MAVEN_GPG_KEY }}
          MAVEN_GPG_PASSPHRASE: ${{ secrets.MAVEN_GPG_PASSPHRASE }}
        run: python3 packaging/release.py maven

  image:
    if: vars.IMAGE != ''
    needs: release
    runs-on: ubuntu-24.04
    timeout-minutes: 20
    permissions:
      attestations: write
      contents: read
      id-token: write
    steps:
      - uses: actions/download-artifact@v6
        with:
          pattern: image-*
      - name: Publish the image
        id: push
        env:
          IMAGE: ${{ vars.IMAGE }}
          IMAGE_USER: ${{ vars.IMAGE_USER }}
          IMAGE_TOKEN: ${{ secrets.IMAGE_TOKEN }}
        run: |
          docker login "${IMAGE%%/*}" --username "$IMAGE_USER" --password-stdin <<<"$IMAGE_TOKEN"
          tag=$IMAGE:${GITHUB_REF_NAME#v}
          for machine in x86_64 aarch64; do
            docker load --input "image-$machine-linux/image.tar"
            docker tag postrider "$tag-$machine"
            docker push "$tag-$machine"
          done
          docker buildx imagetools create --tag "$tag" "$tag-x86_64" "$tag-aarch64"
          digest=$(docker buildx imagetools inspect "$tag" --format '{{json .Manifest}}' | jq -r .digest)
          echo "digest=$digest" >>"$GITHUB_OUTPUT"
      - uses: actions/attest-build-provenance@v3
        with:
          subject-name: ${{ vars.IMAGE }}
          subject-digest: ${{ steps.push.outputs.digest }}
