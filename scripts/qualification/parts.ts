/** What a release must pass. */

import type { Part } from './qualification.ts'
import { trials } from './trials.ts'

/** Each commit gets new seeds, and a second run gets the same ones. */
export function partsOf(commit: string): Part[] {
  const seed = Number.parseInt(commit.slice(0, 7), 16)
  const fuzz = (flags: string): string => `scripts/fuzz --all --seed ${seed} ${flags}`
  const commands = {
    'tests/quick': 'env STARLING_TEST_CI=1 npm test',
    // This tier upgrades real clusters from each release.
    'tests/long': 'env STARLING_TEST_CI=1 npm test -- --long',
    'fuzz/parsers': `scripts/fuzz-parsers --seed ${seed} --seconds 600`,
    'fuzz/mixed': fuzz('--seeds 1000'),
    'fuzz/long': fuzz('--seeds 200 --long'),
    'fuzz/controllers': fuzz('--seeds 500 --controllers'),
    soak: 'scripts/soak --agents 5 --minutes 30 --stateful',
  }
  return [
    ...Object.entries(commands).map(([name, line]) => ({ name, command: line.split(' ') })),
    ...Object.keys(trials).map((name) => ({
      name: `trials/${name}`,
      command: ['env', `SEED=${seed}`, process.execPath, 'scripts/trial.ts', name],
    })),
  ]
}
