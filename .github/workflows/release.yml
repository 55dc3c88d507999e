# A tag such as v0.1.0 creates a draft release with programs, wheels and crates.
# Nothing is uploaded to a package registry.
name: Release

on:
  push:
    tags: ["v[0-9]*"]

permissions:
  contents: read

defaults:
  run:
    shell: bash

jobs:
  crates:
    runs-on: ubuntu-24.04
    timeout-minutes: 30
    steps:
      - &checkout
        uses: actions/checkout@v6
        with:
          persist-credentials: false
      - name: Check that the tag names the version
        run: |
          if ! grep -qxF "version = \"${GITHUB_REF_NAME#v}\"" Cargo.toml; then
            echo "::error::The tag $GITHUB_REF_NAME is not the version in Cargo.toml."
            exit 1
          fi
      - &repository
        name: Add the URL of the repository to the metadata
        run: sed -i.bak "s|^repository = \"\"|repository = \"$GITHUB_SERVER_URL/$GITHUB_REPOSITORY\"|" Cargo.toml
      - run: rustup toolchain install
      - run: cargo run --locked -p xtask -- package
      - uses: actions/upload-artifact@v6
        with:
          name: crates
          path: target/package/*.crate
          if-no-files-found: error

  # Windows is left out: the store needs Unix signals, and polled nodes need file descriptors.
  programs:
    needs: crates
    strategy: &platforms
      fail-fast: false
      matrix:
        include:
          - { target: x86_64-unknown-linux-gnu, runner: ubuntu-24.04 }
          - { target: aarch64-unknown-linux-gnu, runner: ubuntu-24.04-arm }
          - { target: x86_64-apple-darwin, runner: macos-15-intel }
          - { target: aarch64-apple-darwin, runner: macos-15 }
    runs-on: ${{ matrix.runner }}
    # Debian 12 has an older C library than the runners, so the programs run on more systems.
    container: ${{ contains(matrix.target, 'linux') && 'rust:1.95-bookworm' || '' }}
    timeout-minutes: 90
    env:
      NAME: heardof-${{ github.ref_name }}-${{ matrix.target }}
    steps:
      - *checkout
      - run: rustup toolchain install
      - run: cargo build --release --locked -p heardof-catalogue -p heardof-store
      - name: Test and archive the programs
        run: |
          mkdir "$NAME"
          cp target/release/{heardof,heardof-store} LICENSE-* README.md CHANGELOG.md "$NAME"
          "$NAME/heardof" check one_third_rule -n 3
          "$NAME/heardof-store" --help
          tar -czf "$NAME.tar.gz" "$NAME"
      - uses: actions/upload-artifact@v6
        with:
          name: programs-${{ matrix.target }}
          path: ${{ env.NAME }}.tar.gz
          if-no-files-found: error

  wheels:
    needs: crates
    strategy: *platforms
    runs-on: ${{ matrix.runner }}
    timeout-minutes: 90
    steps:
      - *checkout
      - *repository
      - uses: PyO3/maturin-action@v1
        with:
          target: ${{ matrix.target }}
          manylinux: "2_28"
          args: --release --locked --out dist
      - name: Test the wheel
        working-directory: ${{ runner.temp }}
        run: |
          python3 -m venv venv
          venv/bin/pip install --only-binary :all: "$GITHUB_WORKSPACE"/dist/*.whl
          venv/bin/heardof prove one_third_rule
          venv/bin/heardof new guestbook
      - uses: actions/upload-artifact@v6
        with:
          name: wheel-${{ matrix.target }}
          path: dist/*.whl
          if-no-files-found: error

  release:
    needs: [programs, wheels]
    runs-on: ubuntu-24.04
    timeout-minutes: 10
    permissions:
      contents: write
    steps:
      - uses: actions/download-artifact@v7
        with:
          merge-multiple: true
      - run: sha256sum -- *.crate *.tar.gz *.whl > SHA256SUMS
      - run: gh release create "$GITHUB_REF_NAME" --draft --verify-tag --generate-notes ./*
        env:
          GH_REPO: ${{ github.repository }}
          GH_TOKEN: ${{ github.token }}
