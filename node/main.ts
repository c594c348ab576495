/** The entry of the program when it runs from the sources. `scripts/building/main.mjs` is the one in `dist/`. */

import { main } from './cli/main.ts'

await main(process.argv.slice(2))
