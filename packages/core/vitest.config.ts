import { defineSimulatingProject } from "../../tests/harness/Projects.ts"

export default defineSimulatingProject("core")
