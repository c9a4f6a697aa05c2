#!/bin/bash
# Makes the snapshots of this folder with a real etcd: make.sh NAME [PORT]. It needs etcd and etcdctl on the PATH.
#
# NAME.db.gz has keys of every kind that can be taken. entries.json is what etcd answered for them, with a hash of each
# value. refused.db.gz also has keys that cannot be taken. etcd-3.4 was made with 3.4.16, and then etcd-3.5 with 3.5.16.
#
# The other files derive from etcd-3.5.db:
# - bumped.db.gz is member/snap/db after `etcdutl snapshot restore --bump-revision 1000000 --mark-compacted`;
# - pages-1024.db.gz and pages-65536.db.gz are copies of all its buckets by bbolt 1.3, with `Options.PageSize`.
set -euo pipefail
name=$1 port=${2:-23790} data=$(mktemp -d)
export ETCDCTL_API=3 ETCDCTL_ENDPOINTS=http://127.0.0.1:$port ETCDCTL_COMMAND_TIMEOUT=60s
etcd --data-dir "$data/etcd" --max-request-bytes 2000000 --listen-peer-urls "http://127.0.0.1:$((port + 1))" \
  --listen-client-urls "$ETCDCTL_ENDPOINTS" --advertise-client-urls "$ETCDCTL_ENDPOINTS" 2>"$data/log" &
trap 'kill $!; wait; rm -r "$data"' EXIT
until etcdctl endpoint health &>/dev/null; do sleep 0.2; done

run() { etcdctl "$@" >/dev/null; }
repeat() { head -c "$1" /dev/zero | tr '\0' x; }
putMany() { { echo; for i in $(seq "$1" "$2"); do echo "put many/$i $3-$i"; done; printf '\n\n'; } | run txn; }
save() { run snapshot save "$data/db" && gzip -9n <"$data/db" >"$1.db.gz"; }

for first in 100 200 300; do putMany $first $((first + 99)) first; done
for key in changed deleted reborn deleted-early $'gone\xff'; do run put "$key" 1; done
run del deleted-early
run put changed 2
run compact --physical 10
putMany 150 249 second
run del many/3 --prefix
run put changed 3
for key in deleted reborn $'gone\xff'; do run del "$key"; done
for key in reborn ä $'\xef\xbb\xbfbom' $'\xef\xbf\xbf' 😀 "$(repeat 1024)"; do run put "$key" 2; done
run put empty ""
printf '\0\1\377' | run put binary
repeat 1572864 | run put largest
lease=$(etcdctl lease grant 100000 | cut -d' ' -f2)
for key in leased $'leased\xff' detached; do run put --lease "$lease" "$key" 1; done
run put detached 2
run role add reader
for user in ann bob; do run user add "$user:secret"; done
run put last 1
run del last
save "$name"
etcdctl get "" --from-key -w json | node -e '
  const crypto = require("node:crypto")
  const { header, kvs } = JSON.parse(fs.readFileSync(0))
  const hash = (value = "") => crypto.hash("sha256", Buffer.from(value, "base64")).slice(0, 8)
  const entries = kvs.filter(({ lease }) => lease === undefined).map((kv) =>
    [Buffer.from(kv.key, "base64"), hash(kv.value), kv.create_revision, kv.mod_revision, kv.version].join(" "))
  console.log(JSON.stringify({ revision: header.revision, entries }))' --input-type=commonjs >entries.json

run put $'binary\xff\n' 1
run put "$(repeat 1025)" 1
repeat 1572865 | run put too-large
save refused
