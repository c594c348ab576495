/** A bare number of CPUs in a scenario means millicores, and gets a warning. */
import { spawnSync } from 'node:child_process'
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { program } from '../../../scripts/cluster/checkout.ts'
import { parseScenario } from '../../../sim/scenario/file.ts'
import { libraryNames, readScenario } from '../../../sim/scenario/library.ts'
import { scenarioWarnings } from '../../../sim/scenario/warnings.ts'

const warnings = suite('sim/scenario/warnings')

const small = `name: small
about: A small one.
members: { count: 3, classes: [{ name: tiny, cpu: 4 }] }
`

warnings('nodes, quotas, jobs and pools are named by their paths', () => {
  const rest = `quotas: { shop: { limit: { cpu: 16 } } }
workload:
  - { load: jobs, jobs: 1, cpu: 1..2 }
  - { load: jobs, jobs: 1, cpu: 5..500 }
  - { load: machines, pools: [{ name: spare, cpu: 8, memory: 16, max: 1 }] }
`
  assert.equal(
    scenarioWarnings(parseScenario(small + rest, 'small')).map((each) => each.split(':')[0]),
    [
      'members.classes[0].cpu',
      'quotas.shop.limit.cpu',
      'workload[0].cpu',
      'workload[2].pools[0].cpu',
      'workload[2].pools[0].memory',
    ],
  )
})

warnings('the scenarios of the library have none', () => {
  assert.equal(
    libraryNames().flatMap((name) => scenarioWarnings(readScenario(name))),
    [],
  )
})

warnings('the command prints a warning once, whatever the number of seeds', () => {
  const folder = mkdtempSync(join(tmpdir(), 'starling-scenario-'))
  try {
    writeFileSync(join(folder, 'small.yaml'), small)
    const words = 'sim --scenario small.yaml --seed 1 --seeds 2 --seconds 1'.split(' ')
    const { status, stderr } = spawnSync(program, words, { cwd: folder, encoding: 'utf8' })
    assert.is(status, 0, stderr)
    assert.equal(stderr.match(/^warning: .*/gm), [
      'warning: members.classes[0].cpu: 4 means 4/1000 of a core. If you meant whole cores, write 4000.',
    ])
  } finally {
    rmSync(folder, { recursive: true, force: true })
  }
})

warnings.run()
