name: check
on:
  push:
    branches: [main]
  pull_request:
permissions:
  contents: read
jobs:
  fast:
    runs-on: ubuntu-24.04
    timeout-minutes: 20
    strategy:
      fail-fast: false
      matrix:
        node: [20, 24] # the machine's own; the tests run on the pinned one
    steps:
      - uses: actions/checkout@v6
      - uses: actions/setup-node@v6
        with:
          node-version: ${{ matrix.node }}
      - run: bash .ci/run test
  slow:
    runs-on: ubuntu-24.04 # it has Redis 7.0.15, with which the tests compare
    timeout-minutes: 45
    strategy:
      fail-fast: false
      matrix:
        shard: [1, 2, 3]
    steps:
      - uses: actions/checkout@v6
      - uses: actions/setup-node@v6
        with:
          node-version: 24
      - run: bash .ci/run test:slow --shard ${{ matrix.shard }}/3
  # Many other tests need Linux, for /proc, signals or its tools.
  other-systems:
    runs-on: ${{ matrix.os }}
    timeout-minutes: 30
    strategy:
      fail-fast: false
      matrix:
        os: [macos-latest, windows-latest]
    defaults:
      run:
        shell: bash
    steps:
      - uses: actions/checkout@v6
      - uses: actions/setup-node@v6
        with:
          node-version: 20 # too old for the tests, so the pinned one must be installed
      - run: npm test -- --only types,lint,format
      - run: >-
          npm test -- --only tests packages/promises/test/systems packages/storage-lmdb/test/segments
          packages/storage-lmdb/test/laws packages/core/test/raft
      - run: npm run pack
