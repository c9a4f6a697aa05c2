/**
 * `@distkv/core` as it is released, with the names of jobs. The programs of the releases import it by that name, and
 * are never edited, so `tsconfig.json` leads the name here. The sources' path avoids that this file imports itself.
 */
export * from "@distkv/jobs"
export * from "../../../core/src/index.ts"
