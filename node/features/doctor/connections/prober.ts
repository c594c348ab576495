/** Runs in the network of an instance. It probes the targets in its argument, and prints the results. Both are JSON. */
import type { Target } from '../rules/facts.ts'
import { probe } from './probe.ts'

const targets: Target[] = JSON.parse(process.argv[2]!)
process.stdout.write(JSON.stringify(await Promise.all(targets.map(probe))))
