/**
 * Internal names that a release exported. They stay for the programs that use them, and no name is added.
 * Our own code imports them from `@distkv/simulator/internal`.
 */
export {
  /** @deprecated Internal to distkv. */ addCounts,
  /** @deprecated Internal to distkv. */ type AppendInput,
  /** @deprecated Internal to distkv. */ appendModel,
  /** @deprecated Internal to distkv. */ type AppendOutput,
  /** @deprecated Internal to distkv. */ clockRates,
  /** @deprecated Internal to distkv. */ Coverage,
  /** @deprecated Internal to distkv. */ type CoverageTotals,
  /** @deprecated Internal to distkv. */ drawPlan,
  /** @deprecated Internal to distkv. */ type EntryInput,
  /** @deprecated Internal to distkv. */ entryModel,
  /** @deprecated Internal to distkv. */ type EntryOutput,
  /** @deprecated Internal to distkv. */ type EntryState,
  /** @deprecated Internal to distkv. */ isQuiet,
  /** @deprecated Internal to distkv. */ isSlow,
  /** @deprecated Internal to distkv. */ missingFrom,
  /** @deprecated Internal to distkv. */ noCounts,
  /** @deprecated Internal to distkv. */ type Pace,
  /** @deprecated Internal to distkv. */ PastScript,
  /** @deprecated Internal to distkv. */ planOf,
  /** @deprecated Internal to distkv. */ type PlanOverrides,
  /** @deprecated Internal to distkv. */ replayCommand,
  /** @deprecated Internal to distkv. */ type ShownEntry,
  /** @deprecated Internal to distkv. */ type SimPlan,
  /** @deprecated Internal to distkv. */ type SimReport,
  /** @deprecated Internal to distkv. */ simulatePlan,
  /** @deprecated Internal to distkv. */ StateMachine,
  /** @deprecated Internal to distkv. */ tokenOf,
  /** @deprecated Internal to distkv. */ TransportStation,
  /** @deprecated Internal to distkv. */ wholeRunClasses
} from "./internal.ts"
