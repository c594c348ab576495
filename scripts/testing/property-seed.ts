/**
 * Gives all properties of a process the seed in `PROPERTY_SEED`. `npm test` sets it, so that its verdict depends on the
 * commit and not on luck. Without it each run draws new cases, and a failure prints their seed.
 */
import { configureGlobal } from 'fast-check'

const seed = process.env.PROPERTY_SEED
if (seed !== undefined) configureGlobal({ seed: Number(seed) })
