import { assert, it } from "vitest"
import { describeRisk, findFleetingMount } from "../src/plan/FleetingDisk.ts"

const mountInfo = String.raw`1 0 0:1 / / rw shared:1 - overlay overlay rw
2 1 8:1 /pods/7/volumes/kubernetes.io~empty-dir/scratch /scratch rw - ext4 /dev/sda1 rw
3 1 8:2 / /my\040data rw - ext4 /dev/sdb rw
4 1 0:2 / /run rw - tmpfs tmpfs rw
5 4 8:3 / /run/kept rw - xfs /dev/sdc rw
6 1 8:1 /var/lib/docker/volumes/${"0f".repeat(32)}/_data /unnamed rw - ext4 /dev/sda1 rw
7 1 8:1 /var/lib/docker/volumes/distkv_kv1/_data /named rw - ext4 /dev/sda1 rw
`

it.for(
  [
    ["/app/kv", "a container's overlay"],
    ["/scratch", "an emptyDir"],
    ["/my data/kv", null],
    ["/my database", "a container's overlay"],
    ["/run/kv", "a file system in memory"],
    ["/run/kept/kv", null],
    ["/unnamed", "an anonymous volume"],
    ["/named", null]
  ] as const
)("the innermost mount decides whether %s lasts", ([path, kind]) => {
  assert.strictEqual(findFleetingMount(mountInfo, path), kind)
})

it("a single node is warned only of an anonymous volume, and a member that never votes of nothing", () => {
  assert.include(describeRisk("/kv", "an anonymous volume", { start: "bootstrap" }), "docker run --rm deletes")
  assert.isNull(describeRisk("/kv", "a container's overlay", { start: "bootstrap" }))
  assert.isNull(describeRisk("/kv", "an anonymous volume", { voter: false }))
})
