/** What the door computes from the records of real cores, over times that are too long for real agents. */

import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { everything, setCaller } from '../../../../node/api/auth/caller.ts'
import { Interests } from '../../../../node/cluster/interests.ts'
import { wholeSite } from '../../../../node/compat/dcos/marathon/happening.ts'
import { readDeployments } from '../../../../node/compat/dcos/marathon/progress.ts'
import { planWrite } from '../../../../node/compat/dcos/store/plan.ts'
import { sweep } from '../../../../node/compat/dcos/store/sweep.ts'
import { appDialect } from '../../../../node/compat/dcos/translate/app.ts'
import { commandOf } from '../../../../node/compat/shared/commit.ts'
import type { Command } from '../../../../protocol/contract/request.ts'
import { Agents } from '../../../../scripts/testbed/worlds/agents.ts'
import { gateOf } from '../../gate.ts'
import { appOf } from './translated.ts'

const records = suite('doors/dcos/records')

const id = 'shop/web'
const unguarded = { ifMatch: null, copies: null }

function cluster() {
  const agents = new Agents({ seed: 1 })
  agents.start('a')
  agents.advance(10_000)
  const site = () => wholeSite(agents.core('a').view())
  const ask = (command: Command, ms = 5000) => {
    agents.ask('a', command)
    agents.advance(ms)
  }
  const entry = () => site().entry(appDialect, id)
  const write = (update: object, deployment: string) => {
    const definition = appOf(update, entry()?.definition)
    ask(
      commandOf([planWrite({ site: site(), deployment }, { id, dialect: appDialect, definition })]),
    )
  }
  write({ cmd: 'serve', cpus: 0.1, backoffFactor: 2, backoffSeconds: 60 }, 'first')
  const view = () => agents.core('a').view()
  const interests = new Interests({ view, tell: (event) => agents.tell('a', event) })
  const call = { backend: { view, interests }, request: { raw: {} }, progress: {} }
  setCaller(call.request, { name: 'test', ...everything })
  const deployments = async () => [...(await readDeployments(call)).keys()]
  return { agents, site, ask, entry, write, deployments }
}

records('a scale that has ended does not come back when a task fails', async () => {
  const { agents, site, write, deployments } = cluster()
  write({ instances: 2 }, 'scale')
  for (const { body } of site().view.allocations()) agents.exit('a', body.id, 1)
  agents.advance(1000)
  assert.equal([site().view.job(id)!.healthy, await deployments()], [0, []])
})

records('a scale without room is a deployment for half an hour', async () => {
  const { agents, write, deployments } = cluster()
  write({ cpus: 1 }, 'larger')
  write({ instances: 50 }, 'scale')
  assert.equal(await deployments(), ['scale'])
  agents.advance(31 * 60_000)
  assert.equal(await deployments(), [])
})

records(
  'the document of a stopped job comes back with that job only, and goes after an hour once the state is current',
  async () => {
    const { agents, site, ask, entry } = cluster()
    const { spec } = entry()!
    const factorWith = (labels: object) => {
      ask({ type: 'delete-job', job: id, ...unguarded })
      ask({ type: 'submit-job', spec: { ...spec, labels }, mode: 'create', ...unguarded })
      return entry()!.definition.backoffFactor
    }
    assert.equal([factorWith(spec.labels), factorWith({})], [2, 1.15])
    ask({ type: 'delete-job', job: id, ...unguarded }, 59 * 60_000)
    const request = async (command: Command) => {
      ask(command)
      return agents.replies.at(-1)!.reply
    }
    const backend = { view: () => site().view, request }
    const gate = gateOf(agents, backend)
    const left = async () => {
      await sweep({ backend, gate })
      return site().view.documents('dcos:').length
    }
    assert.is(await left(), 1)
    agents.start('b')
    agents.advance(2 * 60_000)
    agents.powerOff('b')
    assert.is(await left(), 1)
    agents.start('b')
    agents.advance(10_000)
    assert.is(await left(), 0)
    assert.equal(
      gate.log.entries().map(({ name }) => name),
      [id],
    )
  },
)

records.run()
