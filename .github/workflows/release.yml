# Makes a draft of a release from a tag such as v0.9.0. It publishes nothing to a registry.
#
# This workflow has not run yet. It passes actionlint, and its packing steps have run by hand on x64, without Docker.
# Start it by hand for a dry run, which builds the same files, and keeps them as the artifact "release".
name: release
on:
  push:
    tags: ["v[0-9]*"]
  workflow_dispatch:
permissions:
  contents: read
defaults:
  run:
    shell: bash # with pipefail
jobs:
  packages:
    runs-on: ubuntu-24.04 # it has Redis 7.0.15, with which the tests compare
    timeout-minutes: 120
    outputs:
      version: ${{ steps.version.outputs.version }}
    steps:
      - uses: actions/checkout@v6
        with:
          fetch-depth: 0 # older releases are installed from the history
          persist-credentials: false
      - uses: actions/setup-node@v6
        with:
          node-version: 24
      - id: version
        run: |
          version=$(node --print 'require("./package.json").version')
          if [ "$GITHUB_EVENT_NAME" = push ] && [ "$GITHUB_REF_NAME" != "v$version" ]; then
            echo "::error::the tag is $GITHUB_REF_NAME, but package.json has the version $version"
            exit 1
          fi
          echo "version=$version" >> "$GITHUB_OUTPUT"
      - run: bash .ci/run
        env:
          DISTKV_RELEASE: "true" # the comparisons with Redis fail instead of being skipped
      - run: npm run pack
      - uses: actions/upload-artifact@v7
        with:
          name: part-packages
          path: packed/*.tgz
          if-no-files-found: error
  # The standalone folder and the image contain the binaries of the machine that builds them.
  binaries:
    needs: packages
    runs-on: ${{ matrix.runner }}
    timeout-minutes: 30
    strategy:
      matrix:
        include:
          - { arch: x64, runner: ubuntu-24.04 }
          - { arch: arm64, runner: ubuntu-24.04-arm }
    env:
      ARCH: ${{ matrix.arch }}
      VERSION: ${{ needs.packages.outputs.version }}
    steps:
      - uses: actions/checkout@v6
        with:
          persist-credentials: false
      - uses: actions/setup-node@v6
        with:
          node-version: 24
      - uses: actions/download-artifact@v7
        with:
          name: part-packages
          path: deploy/packed
      - name: Pack the standalone folder, and run it
        run: |
          npm run pack -- --standalone
          tar -xzf "packed/distkv-$VERSION-linux-$ARCH.tar.gz" -C "$RUNNER_TEMP"
          "$RUNNER_TEMP/distkv/bin/distkv" --version | grep -F "$VERSION"
      - name: Build the image, and wait until its node is ready
        run: |
          docker build --tag "distkv:$VERSION" deploy
          docker run --detach --name node --read-only --env DISTKV_BOOTSTRAP_IF_NEW=true "distkv:$VERSION"
          trap 'docker logs node; docker rm --force --volumes node' EXIT
          timeout 60 sh -c 'until docker exec node node /usr/local/lib/healthcheck.mjs /readyz; do sleep 1; done'
          docker save "distkv:$VERSION" | gzip > "packed/distkv-$VERSION-image-$ARCH.tar.gz"
      - uses: actions/upload-artifact@v7
        with:
          name: part-${{ matrix.arch }}
          path: packed/*.tar.gz
          if-no-files-found: error
  # A job of its own, so that no installed package runs beside a token that can write.
  release:
    needs: binaries
    runs-on: ubuntu-24.04
    timeout-minutes: 15
    permissions:
      contents: write
    steps:
      - uses: actions/download-artifact@v7
        with:
          pattern: part-*
          merge-multiple: true
      - run: sha256sum distkv-* > SHA256SUMS
      - uses: actions/upload-artifact@v7
        with:
          name: release
          path: |
            distkv-*
            SHA256SUMS
      - if: github.event_name == 'push'
        env:
          GH_TOKEN: ${{ github.token }}
          GH_REPO: ${{ github.repository }}
        run: |
          gh release create "$GITHUB_REF_NAME" distkv-* SHA256SUMS --draft --verify-tag \
            --title "distkv ${GITHUB_REF_NAME#v}" \
            --notes "See the [changelog]($GITHUB_SERVER_URL/$GH_REPO/blob/$GITHUB_REF_NAME/CHANGELOG.md)."
