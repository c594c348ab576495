/**
 * The same requests go to Starling and to a real kube-apiserver. Each difference must be listed in
 * docs/compatibility/kubernetes.md, and nothing else may be listed there.
 */

import { readFileSync } from 'node:fs'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { resources } from '../../../../node/compat/kubernetes/kinds/resources.ts'
import { said } from '../../../../scripts/testbed/client/command-line.ts'
import { whyNoKubernetesPrograms } from '../../../../scripts/testbed/kubernetes-programs.ts'
import { whyNoNetBed } from '../../../../scripts/testbed/netbed.ts'
import { TestBed } from '../../../../scripts/testbed/test-bed.ts'
import { skipIf } from '../../../skip.ts'
import { differences, essenceOf } from './answers.ts'
import { Client } from './client.ts'
import { Reference } from './reference.ts'
import { type Case, casesOf, samples, special } from './requests.ts'

const test = skipIf(
  whyNoNetBed() ?? whyNoKubernetesPrograms(),
  suite('e2e/kubernetes/differential'),
)

let bed: TestBed
let reference: Reference

test.after(async () => {
  await reference?.stop()
  await bed?.stop()
})

/** Network policies need the mesh, and the mesh needs its own network namespace. */
async function startStarling(): Promise<Client> {
  bed = new TestBed({ agents: 1 })
  await bed.start()
  await said(bed.cluster.agents[0]!, 'mesh on --tunnel none')
  return new Client(bed.cluster.agents[0]!.api, 'none')
}

async function answersOf(client: Client): Promise<Map<Case, unknown>> {
  const answers = new Map<Case, unknown>()
  const run = async (cases: Case[]) => {
    for (const each of cases) answers.set(each, essenceOf(await client.send(each), each))
  }
  await run(special)
  await Promise.all(
    everyVerb.map(async (cases, i) => {
      const body = { metadata: { name: `kind-${i}` } }
      await client.send({ method: 'POST', path: '/api/v1/namespaces', body })
      const path = `/api/v1/namespaces/kind-${i}/serviceaccounts/default`
      await client.send({ method: 'GET', path, until: 200 })
      await run(cases)
    }),
  )
  return answers
}

const everyVerb = samples.map((sample, i) => casesOf(sample, `kind-${i}`))

function listed(): string[] {
  const page = new URL('../../../../docs/compatibility/kubernetes.md', import.meta.url)
  const [, section = ''] = readFileSync(page, 'utf8').split(/^## Compared with .*$/m)
  const rows = section.split(/^## /m)[0]!.match(/^\|[^|]*/gm) ?? []
  return rows.flatMap((cell) => cell.match(/(?<=\*)\w[^*]*(?=\*)/g) ?? [])
}

test('every served kind has a sample', () => {
  const sampled = ['nodes', ...samples.map(({ plural }) => plural)]
  assert.equal(
    resources.map(({ plural }) => plural).filter((each) => !sampled.includes(each)),
    [],
  )
})

test('the answers are those of Kubernetes, except for the listed differences', async () => {
  reference = new Reference()
  const [real, own] = await Promise.all([
    reference.start().then(answersOf),
    startStarling().then(answersOf),
  ])
  const found = [...real].flatMap(([each, answer]) => {
    const lines = differences(answer, own.get(each))
    return lines.length === 0 ? [] : [{ name: each.name, lines }]
  })
  const names = found.map(({ name }) => name)
  const unlisted = found.filter(({ name }) => !listed().includes(name))
  const report = unlisted.map(({ name, lines }) => [name, ...lines].join('\n  ')).join('\n')
  process.stdout.write(`${real.size - found.length} of ${real.size} answers are the same\n`)
  assert.is(unlisted.length, 0, report)
  assert.equal(
    listed().filter((name) => !names.includes(name)),
    [],
    'these no longer differ',
  )
  assert.ok(found.length <= 0.05 * real.size)
})

test.run()
