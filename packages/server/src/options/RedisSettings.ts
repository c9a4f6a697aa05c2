/** The settings inside the option `redis`, apart from its address and password. */
import { Setting, SettingText } from "@distkv/core/internal"
import { lmdbSettings } from "@distkv/storage-lmdb/internal"
import { Schema } from "effect"

const policies = ["noeviction", "volatile-lru", "allkeys-lru"] as const

const eventLetters = /^[AKEg$lshzxetd]*$/
const eventsExpected = "letters of notify-keyspace-events without m and n, such as Ex or KEA"

export const redisSettings = {
  maxMemory: Setting.define({
    value: Schema.UndefinedOr(Schema.Int.check(Schema.isGreaterThanOrEqualTo(1))),
    default: undefined,
    text: SettingText.restricted(SettingText.bytes, SettingText.bytes.expected, (value) => value >= 1),
    convert: (input) => typeof input === "string" ? SettingText.bytes.parse(input) ?? input : input,
    name: "redisMaxMemory",
    flag: "With --redis: the most memory for Redis keys (default: 256MiB, and less in a container below 1.2GiB)"
  }),
  policy: Setting.define({
    value: Schema.Literals(policies),
    default: "noeviction",
    text: SettingText.oneOf(...policies),
    name: "redisPolicy",
    flag: "With --redis: which keys are evicted at that limit (default: noeviction)"
  }),
  containerMemory: {
    ...lmdbSettings.containerMemory,
    name: "redisContainerMemory",
    flag: "With --redis: the earlier name of --container-memory"
  },
  outageTimeout: Setting.duration({
    minimum: "1 second",
    maximum: "1 hour",
    default: "30 seconds",
    name: "redisOutageTimeout",
    flag: "With --redis: how long commands wait without a quorum, until their connection is closed"
  }),
  scriptTimeout: Setting.duration({
    minimum: "100 millis",
    maximum: "1 hour",
    default: "5 seconds",
    name: "redisScriptTimeout",
    flag: "With --redis: the CPU time that a script may take without deleting anything"
  }),
  closeSubscribers: Setting.define({
    value: Schema.UndefinedOr(Schema.Boolean),
    default: undefined,
    text: SettingText.toggle,
    name: "redisCloseSubscribers",
    flag: "With --redis: close all subscribers when the owner crashes (default: only in some upgraded stores)"
  }),
  notifyKeyspaceEvents: Setting.define({
    value: Schema.UndefinedOr(Schema.String.check(Schema.isPattern(eventLetters, { expected: eventsExpected }))),
    default: undefined,
    text: SettingText.restricted(SettingText.text, eventsExpected, (value) => eventLetters.test(value)),
    name: "redisNotifyKeyspaceEvents",
    flag: "With --redis: the keyspace notifications until CONFIG SET stores others, such as Ex (default: none)"
  })
}
