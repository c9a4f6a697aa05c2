# The third tier of tests, with a job for each part.
name: nightly
on:
  schedule:
    - cron: "17 2 * * *"
  workflow_dispatch:
permissions:
  contents: read
jobs:
  list:
    runs-on: ubuntu-latest
    outputs:
      parts: ${{ steps.list.outputs.parts }}
    steps:
      - uses: actions/checkout@v4
      - run: npm run setup
      - id: list
        run: echo "parts=$(npm run --silent test:full -- --list | jq -cnR '[inputs]')" >> "$GITHUB_OUTPUT"
  part:
    needs: list
    runs-on: ubuntu-latest
    timeout-minutes: 350
    strategy:
      fail-fast: false
      matrix:
        part: ${{ fromJSON(needs.list.outputs.parts) }}
    container:
      image: node:24-bookworm # the judges and the check of deploy need Debian 12
      options: --privileged --init # for namespaces and mounts
    steps:
      - uses: actions/checkout@v4
        with:
          fetch-depth: 0 # older releases are installed from the history
      - run: |
          git config --global --add safe.directory "$PWD"
          apt-get -qq update
          apt-get -qq install --no-install-recommends bubblewrap chromium fonts-dejavu-core iproute2 nginx \
            openssh-client pkg-config prometheus python3-redis redis-server redis-tools strace systemd valgrind
      - if: >-
          contains(fromJSON('["judges", "deploy", "long-forms"]'), matrix.part) ||
          startsWith(matrix.part, 'chaos') || startsWith(matrix.part, 'fuzz')
        uses: mamba-org/setup-micromamba@v2
      - if: matrix.part == 'deploy'
        run: |
          micromamba create -y -p "$RUNNER_TEMP/tools" -c conda-forge docker-compose etcd \
            kubernetes-client=1.34 kubernetes-server=1.34 minio-server
          echo "$RUNNER_TEMP/tools/bin" >> "$GITHUB_PATH"
      - if: matrix.part == 'long-forms' || startsWith(matrix.part, 'chaos')
        run: |
          micromamba create -y -p "$RUNNER_TEMP/s3" -c conda-forge minio-server
          echo "$RUNNER_TEMP/s3/bin" >> "$GITHUB_PATH"
      - run: npm run test:full -- ${{ matrix.part }}
