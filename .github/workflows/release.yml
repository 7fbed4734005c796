# Pushing a tag `vVERSION` builds, tests, signs and publishes a release. A manual run stops after
# the tests. A registry is skipped unless its token is set: see packaging/README.md.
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
  RUSTUP_TOOLCHAIN: "1.95"

jobs:
  build:
    strategy:
      matrix:
        include:
          - { machine: x86_64, runner: ubuntu-24.04 }
          - { machine: aarch64, runner: ubuntu-24.04-arm }
    runs-on: ${{ matrix.runner }}
    timeout-minutes: 90
    steps:
      - uses: actions/checkout@v5
        with:
          # Cargo cannot install from a shallow clone.
          fetch-depth: 0
          persist-credentials: false
      - name: Install Rust, PostgreSQL and the tools for the Kafka client
        run: |
          rustup toolchain install "$RUSTUP_TOOLCHAIN" --profile minimal
          sudo apt-get update
          sudo apt-get install --yes --no-install-recommends make openssl perl postgresql python3-venv
      - name: Compare the tag with the version
        if: github.event_name == 'push'
        run: |
          version=$(cargo metadata --no-deps --format-version 1 | jq -r '.packages[0].version')
          if [ "$GITHUB_REF_NAME" != "v$version" ]; then
            echo "::error::The tag is $GITHUB_REF_NAME, but Cargo.toml has version $version."
            exit 1
          fi
      - run: cargo xtask package
      - run: cargo xtask test-install
      - name: Build and run the image
        run: |
          docker build --file deploy/Dockerfile --build-context program=target/portable --tag postrider .
          docker run --rm postrider --version
          for sink in kafka pubsub sns sqs; do docker run --rm postrider subscriptions sinks "$sink"; done
          docker save --output image.tar postrider
      - uses: actions/upload-artifact@v5
        with:
          name: dist-${{ matrix.machine }}
          path: target/dist/postrider*
          if-no-files-found: error
      - uses: actions/upload-artifact@v5
        with:
          name: image-${{ matrix.machine }}
          path: image.tar
          if-no-files-found: error

  # Separate from the build, so that no dependency's code runs with the right to sign.
  sign:
    if: github.event_name == 'push'
    needs: build
    strategy:
      matrix:
        machine: [x86_64, aarch64]
    runs-on: ubuntu-24.04
    timeout-minutes: 10
    permissions:
      attestations: write
      contents: read
      id-token: write
    steps:
      - uses: actions/download-artifact@v6
        with:
          name: dist-${{ matrix.machine }}
          path: dist
      - uses: actions/attest-build-provenance@v3
        with:
          subject-path: dist/*
      - name: Keep only the packages that the SBOM describes
        run: mv dist/*.cdx.json sbom.json && rm dist/*.crate
      - uses: actions/attest-sbom@v3
        with:
          subject-path: dist/*
          sbom-path: sbom.json

  release:
    needs: sign
    runs-on: ubuntu-24.04
    timeout-minutes: 10
    permissions:
      contents: write
    steps:
      - uses: actions/download-artifact@v6
        with:
          pattern: dist-*
      - name: Create the release
        env:
          GH_TOKEN: ${{ github.token }}
          GH_REPO: ${{ github.repository }}
          IS_PRERELEASE: ${{ contains(github.ref_name, '-') }}
        run: |
          cd dist-x86_64
          cp --update=none ../dist-aarch64/* .
          sha256sum postrider* >SHA256SUMS
          gh release create "$GITHUB_REF_NAME" ./* --verify-tag --prerelease="$IS_PRERELEASE" \
            --notes "See [the changelog]($GITHUB_SERVER_URL/$GH_REPO/blob/$GITHUB_REF_NAME/CHANGELOG.md)."

  # One job per registry, so that a failed upload can be rerun alone.
  publish:
    needs: release
    strategy:
      fail-fast: false
      matrix:
        registry: [crates, pypi, npm]
    runs-on: ubuntu-24.04
    timeout-minutes: 30
    env:
      HAS_CRATES_TOKEN: ${{ secrets.CARGO_REGISTRY_TOKEN != '' }}
      HAS_PYPI_TOKEN: ${{ secrets.PYPI_TOKEN != '' }}
      HAS_NPM_TOKEN: ${{ secrets.NPM_TOKEN != '' }}
    steps:
      - uses: actions/checkout@v5
        with:
          persist-credentials: false
      - uses: actions/download-artifact@v6
        with:
          pattern: dist-*
          path: target
      - name: Publish the crates
        if: matrix.registry == 'crates' && env.HAS_CRATES_TOKEN == 'true'
        env:
          CARGO_REGISTRY_TOKEN: ${{ secrets.CARGO_REGISTRY_TOKEN }}
        # The build job verified the crates. A rerun skips those that are already published.
        run: |
          rustup toolchain install "$RUSTUP_TOOLCHAIN" --profile minimal
          version=${GITHUB_REF_NAME#v}
          packages=()
          for file in target/dist-x86_64/*.crate; do
            name=$(basename "$file" "-$version.crate")
            (cd "$RUNNER_TEMP" && cargo info "$name@$version") || packages+=("--package=$name")
          done
          [ "${#packages[@]}" = 0 ] || cargo publish --locked --no-verify "${packages[@]}"
      - name: Publish the wheels
        if: matrix.registry == 'pypi' && env.HAS_PYPI_TOKEN == 'true'
        env:
          TWINE_USERNAME: __token__
          TWINE_PASSWORD: ${{ secrets.PYPI_TOKEN }}
        run: pipx run twine==7.0.0 upload --skip-existing target/dist-x86_64/*.whl target/dist-aarch64/*_aarch64.whl
      # An npm version has a single tarball. The one for aarch64 is attached to the release.
      - name: Publish the npm packages
        if: matrix.registry == 'npm' && env.HAS_NPM_TOKEN == 'true'
        env:
          NPM_TOKEN: ${{ secrets.NPM_TOKEN }}
          CHANNEL: ${{ contains(github.ref_name, '-') && 'next' || 'latest' }}
        run: |
          registry=$(npm config get registry)
          echo "${registry#https:}:_authToken=\${NPM_TOKEN}" >>~/.npmrc
          for name in postrider-server postrider-client; do
            [ -n "$(npm view "$name@${GITHUB_REF_NAME#v}" version)" ] ||
              npm publish ./target/dist-x86_64/"$name"-*.tgz --tag "$CHANNEL"
          done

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
            docker load --input "image-$machine/image.tar"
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
