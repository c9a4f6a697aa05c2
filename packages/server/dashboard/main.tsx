/** The entry point of the dashboard. `scripts/dashboard.mjs` bundles it. */
import { render } from "preact"
import { App } from "./App.tsx"

render(<App />, document.getElementById("app")!)
