// This repository's own lint rules: a plugin for oxlint, loaded by `.oxlintrc.json`.
import { dirname, join } from "node:path"
import { fileURLToPath } from "node:url"
import { arrows, entryPoints, locateFile, target, testEntryPoints, typesOnly } from "./modules.mjs"

const root = join(dirname(fileURLToPath(import.meta.url)), "..", "..")

/**
 * The parts of a syntax tree that these rules use; ESTree defines the rest.
 * @typedef {{ type: string, [field: string]: any }} Node
 * @typedef {{ filename: string, report: (problem: { node: Node, message: string }) => void }} Context
 */

/**
 * Calls `check` for every import, re-export and import type.
 * @param {(node: Node, specifier: string, typeOnly: boolean) => void} check
 */
const everyImport = (check) => {
  const declaration = (/** @type {Node} */ node) => {
    if (node["source"] === null || node["source"] === undefined) return
    const named = node["specifiers"] ?? []
    const typeOnly = node["importKind"] === "type" || node["exportKind"] === "type" ||
      (named.length > 0 &&
        named.every((/** @type {Node} */ one) => (one["importKind"] ?? one["exportKind"]) === "type"))
    check(node, node["source"].value, typeOnly)
  }
  return {
    ImportDeclaration: declaration,
    ExportNamedDeclaration: declaration,
    ExportAllDeclaration: declaration,
    ImportExpression: (/** @type {Node} */ node) => {
      if (typeof node["source"].value === "string") check(node, node["source"].value, false)
    },
    TSImportType: (/** @type {Node} */ node) => {
      const source = node["source"] ?? node["argument"]?.literal ?? node["argument"]
      if (typeof source?.value === "string") check(node, source.value, true)
    }
  }
}

/** Imports follow the arrows of `modules.mjs`, and other packages are imported by their entry points. */
const arrowsRule = {
  create: (/** @type {Context} */ context) => {
    const here = locateFile(root, context.filename)
    const inSource = here.package !== null && here.folder === "src"
    return everyImport((node, specifier, typeOnly) => {
      const report = (/** @type {string} */ message) => context.report({ node, message })
      if (specifier.startsWith("@distkv/")) {
        if (![...entryPoints, ...testEntryPoints].includes(specifier)) {
          return report(`${specifier} is not an entry point of its package`)
        }
        if (!inSource) return
        if (specifier.startsWith(`@distkv/${here.package}`)) {
          return report("import a package's own files by relative paths")
        }
        if (!(arrows[here.module] ?? []).includes(specifier)) {
          return report(`${here.module} must not import ${specifier}`)
        }
        return
      }
      if (!specifier.startsWith(".")) return
      if (!/\.(tsx?|mjs|json)$/.test(specifier)) return report("a relative import needs the file's extension")
      const there = locateFile(root, target(context.filename, specifier))
      if (there.package !== here.package && there.package !== null) {
        return report(`import another package by its name, @distkv/${there.package}`)
      }
      if (there.package === null || !inSource) return
      if (there.folder !== "src") return report(`src must not import from ${there.folder}`)
      if (there.module === here.module) return
      if (!(arrows[here.module] ?? []).includes(there.module)) {
        return report(
          `${here.module} must not import ${there.module}: see scripts/lint/modules.mjs`
        )
      }
      if (typesOnly[here.module]?.includes(there.module) === true && !typeOnly) {
        report(`${here.module} may import only types from ${there.module}`)
      }
    })
  }
}

/** The core must use only the scheduler, clock, random source and scope that it is given. */
const forbiddenGlobals = new Map([
  ["Date", "time comes from Clock"],
  ["performance", "time comes from Clock"],
  ["console", "use Effect's logger"],
  ["process", "the environment comes from Config"],
  ["globalThis", "import what is needed"],
  ["Promise", "use an Effect"],
  ["fetch", "I/O goes through ports"],
  ["crypto", "random bytes come from effect/crypto/SecureRandom"]
])
for (const timer of ["setTimeout", "setInterval", "setImmediate", "queueMicrotask"]) {
  forbiddenGlobals.set(timer, "use Effect.sleep, or keep a deadline in a field")
}
/**
 * Spans, the entries of locks and the moments of a backup show the wall clock. Restores and foundings need it for their
 * order, which nothing else shows, and a leader's notes for times that outlast its process. A TestClock is set by it.
 */
const wallClockReaders = [
  "packages/backup/src/Marks.ts",
  "packages/core/src/Spans.ts",
  "packages/core/src/node/Offline.ts",
  "packages/core/src/node/Origin.ts",
  "packages/core/src/node/RaftNode.ts",
  "packages/core/src/node/ReplicaStart.ts",
  "packages/core/src/recipes/Holder.ts",
  "packages/core/src/node/TestClockDriver.ts",
  "packages/jobs/src/Layout.ts"
]
const allowedNodeModules = ["node:buffer", "node:zlib"]

/** True if an identifier refers to a variable, and does not name a property or a declaration. @param {Node} node */
const isUse = (node) => {
  const parent = node["parent"]
  if (parent === undefined || parent === null) return true
  if (parent.type === "MemberExpression") return parent.object === node || parent.computed === true
  if (parent.type === "Property") return parent.value === node || parent.shorthand === true
  if (
    /^(TSQualifiedName|TSTypeReference|TSPropertySignature|TSMethodSignature|PropertyDefinition|MethodDefinition|ImportSpecifier|ExportSpecifier|TSTypeParameter)$/
      .test(parent.type)
  ) {
    return parent.type === "PropertyDefinition" && parent.value === node
  }
  return true
}

const pureCoreRule = {
  create: (/** @type {Context} */ context) => {
    const report = (/** @type {Node} */ node, /** @type {string} */ message) => context.report({ node, message })
    const noAsync = (/** @type {Node} */ node) => {
      if (node["async"] === true) report(node, "core has no async functions: use an Effect")
    }
    return {
      ...everyImport((node, specifier) => {
        if (specifier.startsWith("node:") && !allowedNodeModules.includes(specifier)) {
          report(node, `core runs anywhere, and does I/O only through its ports: no ${specifier}`)
        }
      }),
      FunctionDeclaration: noAsync,
      FunctionExpression: noAsync,
      ArrowFunctionExpression: noAsync,
      AwaitExpression: (/** @type {Node} */ node) => report(node, "core does not use await: use an Effect"),
      CatchClause: (/** @type {Node} */ node) =>
        report(node, "core does not use catch: failures are values or defects"),
      Identifier: (/** @type {Node} */ node) => {
        const why = forbiddenGlobals.get(node["name"])
        if (why !== undefined && isUse(node)) report(node, `core does not use ${node["name"]}: ${why}`)
      },
      MemberExpression: (/** @type {Node} */ node) => {
        const { object, property, computed } = node
        if (computed === true) return
        if (object.name === "Math" && property.name === "random") report(node, "randomness comes from Random")
        if (object.name === "Effect" && String(property.name).startsWith("run")) {
          report(node, "an Effect that is run here escapes the scheduler and the scope of its caller")
        }
        // `currentTimeMillis` and similar members read the wall clock, which may jump. Monotonic time does not.
        if (
          String(property.name).startsWith("currentTime") &&
          !wallClockReaders.some((path) => context.filename === join(root, path))
        ) {
          report(node, "deadlines use monotonicTimeNanosUnsafe: this is the wall clock")
        }
      }
    }
  }
}

const effectful = new Set(
  ("Effect Layer Stream Sink Channel Queue PubSub Deferred Ref SubscriptionRef SynchronizedRef Fiber FiberSet FiberMap " +
    "FiberHandle Scope Schedule Runtime ManagedRuntime Clock Random Semaphore Latch Context Config Logger Metric")
    .split(" ")
)

/** Someone who does not know Effect must be able to compare this code with the Raft paper. */
const noEffectValuesRule = {
  create: (/** @type {Context} */ context) => ({
    ImportDeclaration: (/** @type {Node} */ node) => {
      const source = node["source"].value
      if (typeof source !== "string" || !/^@?effect(\/|$)/.test(source)) return
      for (const one of node["specifiers"]) {
        const name = one.imported?.name ?? source.split("/").at(-1)
        if (effectful.has(name)) context.report({ node: one, message: `this folder has plain code only: no ${name}` })
      }
    }
  })
}

/** Effect's modules are always imported in one way: `import { Effect, Layer } from "effect"`. */
const effectImportsRule = {
  create: (/** @type {Context} */ context) =>
    everyImport((node, specifier) => {
      const report = (/** @type {string} */ message) => context.report({ node, message })
      if (/^effect\/[A-Z]/.test(specifier)) report(`import { ${specifier.slice(7)} } from "effect"`)
      if (specifier === "@effect/platform-node") {
        report(
          "import the module needed, as @effect/platform-node/NodeRuntime: the whole package costs 300 ms at each start"
        )
      }
    })
}

export default {
  meta: { name: "distkv" },
  rules: {
    arrows: arrowsRule,
    "pure-core": pureCoreRule,
    "no-effect-values": noEffectValuesRule,
    "effect-imports": effectImportsRule
  }
}
