/** The faults that one member may have while all others are healthy. */
export const memberFaults = [
  "none",
  "comesAndGoes",
  "deaf",
  "mute",
  "unseenByLeader",
  "standsStill",
  "slowDisk",
  "slowLink",
  "resetLink"
] as const

export type MemberFault = (typeof memberFaults)[number]
