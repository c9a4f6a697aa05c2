import { assert, it } from "vitest"
import { findFleetingMount } from "../src/assembly/FleetingDisk.ts"

const mountInfo = String.raw`1 0 0:1 / / rw shared:1 - overlay overlay rw
2 1 8:1 /pods/7/volumes/kubernetes.io~empty-dir/scratch /scratch rw - ext4 /dev/sda1 rw
3 1 8:2 / /my\040data rw - ext4 /dev/sdb rw
4 1 0:2 / /run rw - tmpfs tmpfs rw
5 4 8:3 / /run/kept rw - xfs /dev/sdc rw
`

it.for(
  [
    ["/app/kv", "a container's overlay"],
    ["/scratch", "an emptyDir"],
    ["/my data/kv", null],
    ["/my database", "a container's overlay"],
    ["/run/kv", "a file system in memory"],
    ["/run/kept/kv", null]
  ] as const
)("the innermost mount decides whether %s lasts", ([path, kind]) => {
  assert.strictEqual(findFleetingMount(mountInfo, path), kind)
})
