/** The addresses that a replica misses, and the changes that its cluster has made by itself. */
import type { VNode } from "preact"
import { count, dateAndClock, sentence, visible } from "../model/Format.ts"
import { describeChange } from "../model/Replicas.ts"
import type { Replica } from "../model/Wire.ts"
import { Card, Table } from "../ui/Layout.tsx"

export const MissingAddresses = ({ replica: { missing } }: { readonly replica: Replica }): VNode | null =>
  missing.length === 0 ? null : (
    <div class="missing">
      <Card title="Missing addresses" aside="peers that do not answer this node">
        <Table
          columns={["Address", "Reason"]}
          empty=""
          rows={missing.map(({ address, reason }, id) => ({
            id,
            cells: [<span class="mono">{visible(address)}</span>, visible(reason)]
          }))}
        />
      </Card>
    </div>
  )

export const Changes = ({ replica: { changeCount, changes } }: { readonly replica: Replica }): VNode | null =>
  changes.length === 0 ? null : (
    <div class="changes">
      <Card
        title="Automatic changes"
        aside={changeCount > changes.length && `the last ${changes.length} of ${count(changeCount)}`}
      >
        <Table
          columns={["Time", "Change", "Reason"]}
          empty=""
          rows={changes.toReversed().map((change, i) => ({
            id: changeCount - i,
            cells: [
              <time class="muted">{dateAndClock(change.at)}</time>,
              describeChange(change),
              visible(sentence(change.reason))
            ]
          }))}
        />
      </Card>
    </div>
  )
