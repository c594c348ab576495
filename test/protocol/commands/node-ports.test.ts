/** Two teams want the same port of the nodes. */
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { Agents } from '../../../scripts/testbed/worlds/agents.ts'

const ports = suite('node ports')

function submit(agents: Agents, member: string, id: string, nodePort: number): void {
  const task = { name: 'main', process: { command: ['true'] }, ports: [{ name: 'http' }] }
  const spec = {
    id,
    count: 0,
    tasks: [task],
    services: [{ name: 'web', port: 'http', listen: 80, nodePort }],
  }
  agents.ask(member, { type: 'submit-job', spec, mode: 'upsert', ifMatch: null, copies: 1 })
}

function answers(agents: Agents): string[] {
  agents.advance(5000)
  return agents.replies
    .splice(0)
    .map(({ reply }) => (reply.ok ? 'ok' : reply.problem.issues![0]!.path))
}

function cluster(): Agents {
  const agents = new Agents({ seed: 1 })
  for (const member of ['a', 'b']) agents.start(member)
  agents.advance(20_000)
  return agents
}

ports('a port of one folder is refused to another, also for an older job', () => {
  const agents = cluster()
  submit(agents, 'a', 'bank/web', 30_001)
  submit(agents, 'a', 'shop/web', 30_080)
  assert.equal(answers(agents), ['ok', 'ok'])
  submit(agents, 'b', 'bank/web', 30_080)
  assert.equal(answers(agents), ['services[0].nodePort'])
  submit(agents, 'b', 'shop/canary', 30_080)
  assert.equal(answers(agents), ['ok'])
})

ports('the fixed port of a task is refused to another folder', () => {
  const agents = cluster()
  const task = {
    name: 'main',
    process: { command: ['true'] },
    ports: [{ name: 'a', host: 30_500 }],
  }
  const spec = { id: 'bank/fixed', count: 0, tasks: [task] }
  agents.ask('a', { type: 'submit-job', spec, mode: 'upsert', ifMatch: null, copies: 1 })
  assert.equal(answers(agents), ['ok'])
  submit(agents, 'b', 'shop/web', 30_500)
  assert.equal(answers(agents), ['services[0].nodePort'])
})

ports('of two that have got it at the same time, one has it everywhere', () => {
  const agents = cluster()
  submit(agents, 'a', 'shop/web', 30_080)
  submit(agents, 'b', 'bank/web', 30_080)
  assert.equal(answers(agents), ['ok', 'ok'])
  const [here, there] = ['a', 'b'].map((member) =>
    agents
      .core(member)
      .view()
      .services()
      .flatMap(({ name, nodePorts }) => (nodePorts ? name : [])),
  )
  assert.equal([here!.length, here], [1, there])
})

ports.run()
