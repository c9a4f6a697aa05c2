/** This folder has what is loaded on demand. Loading a package's index instead would keep all of it in the bundle. */
import { DistKvLayer } from "@distkv/core"

export const { memory } = DistKvLayer
