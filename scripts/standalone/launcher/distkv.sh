#!/bin/sh
# Runs distkv on the Node in this folder. A symbolic link to this file works too.

# Process 1 of a container ignores a signal for which it has no handler.
trap 'exit 130' INT
trap 'exit 143' TERM

lib=$(command -p readlink -f -- "$0") || exit 126
lib=${lib%/*/*}/lib
if [ ! -f "$lib/node" ]; then
  printf 'distkv: %s is missing: keep the folder whole, and link to bin/distkv instead of copying it\n' "$lib/node" >&2
  exit 126
fi

if ! _DISTKV_SHELL_CHANGES=$(NODE_OPTIONS='' "$lib/node" "$lib/probe.mjs" </dev/null); then
  echo "distkv: this folder cannot run here. It needs @REQUIREMENTS@." >&2
  echo "distkv: use an image that has those, or install Node and distkv's npm package, as you must on Alpine." >&2
  exit 126
fi

export _DISTKV_SHELL_CHANGES
# The option blocks the signal for every handler, so the command of these three would never get it.
for word; do
  case $word in
    -*) ;;
    run | lock | elect) exec "$lib/node" "$lib/start.mjs" "$@" ;;
    *) break ;;
  esac
done
exec "$lib/node" --disable-sigusr1 "$lib/start.mjs" "$@"
