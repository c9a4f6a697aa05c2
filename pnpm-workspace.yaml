packages:
  - packages/*
  - examples
  - scripts
  - bench
  - scripts/reference
  - tests
  - tests/*
# The root is the package that users install, and lists only what building it needs. The tools are in scripts/package.json,
# and their commands in the root's node_modules/.bin all the same.
publicHoistPattern:
  - "@distkv/server"
  - "@dprint/typescript"
  - "@effect/tsgo"
  - dprint
  - knip
  - node-bin-darwin-*
  - node-darwin-*
  - node-linux-*
  - node-win-*
  - oxlint*
  - vitest
allowBuilds:
  argon2: false
  bcrypt: false
  cpu-features: false
  dprint: false
  koffi: false
  lmdb: false
  msgpackr-extract: false
  protobufjs: false
  ssh2: false
# Keyv's suite runs in our Vitest, and imports none of these.
overrides:
  "@keyv/test-suite>@vitest/coverage-v8": "-"
  "@keyv/test-suite>sqlite3": "-"
  "@keyv/test-suite>vitest": "-"
