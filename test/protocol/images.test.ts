/** A version is one image: every start of it gets the digest that its tag had when it was submitted. */
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import type { Command } from '../../protocol/contract/request.ts'
import type { ResolvedImages } from '../../protocol/records/job/images.ts'
import { Agents } from '../../scripts/testbed/worlds/agents.ts'

const images = suite('protocol/images')
const second = 1000
const digest = (digit: number) => `sha256:${String(digit).repeat(64)}`
const guard = { ifMatch: null, copies: null }
const tasks = [{ name: 'main', docker: { image: 'registry.example/app:latest' } }]

class App {
  readonly agents = new Agents({ runtimes: ['docker'] })
  readonly #fields: object

  constructor(fields: object = {}) {
    this.#fields = fields
    for (const member of 'abc') this.agents.start(member)
    this.agents.advance(5 * second)
  }

  get view() {
    return this.agents.core('a').view()
  }

  get spec(): object {
    return { id: 'app', tasks, ...this.#fields }
  }

  /** The digests of the tasks that run. */
  get running(): (string | undefined)[] {
    const live = this.agents.tasks((id) => id).map((task) => task.slice(0, task.lastIndexOf('@')))
    return live.map((id) => this.agents.starts.findLast((each) => each.allocation === id)!.digest)
  }

  ask(command: Command, waitMs = 60 * second): void {
    this.agents.ask('a', command)
    this.agents.advance(waitMs)
  }

  submit(resolved: ResolvedImages, waitMs?: number): void {
    const command = { type: 'submit-job', mode: 'upsert', spec: this.spec, ...guard } as const
    this.ask({ ...command, images: resolved }, waitMs)
  }
}

images('a scale, a restart and a failover keep the digest', () => {
  const app = new App()
  app.submit({ main: digest(1) })
  app.ask({ type: 'scale-job', job: 'app', count: 3, ...guard })
  app.ask({ type: 'restart-job', job: 'app', ...guard })
  app.agents.powerOff('c')
  app.agents.advance(10 * second)
  assert.equal(app.running, Array(3).fill(digest(1)))
  assert.ok(app.agents.starts.every((start) => start.digest === digest(1)))
})

for (const type of ['service', 'system'])
  images(`a new digest rolls out, and a rollback brings the old one back: ${type}`, () => {
    const app = new App(type === 'system' ? { type } : { count: 3 })
    app.submit({ main: digest(1) })
    const first = app.view.job('app')!.version
    const effectOf = (main: string) =>
      (app.view.plan(app.spec, null, { main }) as { effect: string }).effect
    assert.is(effectOf(digest(1)), 'none')
    assert.is(effectOf(digest(2)), 'change')
    app.submit({ main: digest(2) })
    assert.equal(app.running, Array(3).fill(digest(2)))
    app.ask({
      type: 'roll-back-job',
      job: 'app',
      version: type === 'system' ? first : null,
      ...guard,
    })
    assert.equal(app.running, Array(3).fill(digest(1)))
  })

images('a revert goes back to the digest of the last good version', () => {
  const app = new App({ count: 2, restart: { attempts: 0 } })
  app.submit({ main: digest(1) })
  app.submit({ main: digest(2) }, 0)
  for (let i = 0; i < 30; i++) {
    app.agents.advance(second)
    const { at, allocation, digest: started } = app.agents.starts.at(-1)!
    if (started === digest(2)) app.agents.exit(at, allocation, 1)
  }
  app.ask({ type: 'scale-job', job: 'app', count: 3, ...guard })
  assert.is(app.view.job('app')!.deployment!.state, 'reverted')
  assert.equal(app.running, Array(3).fill(digest(1)))
})

images('without an answer the job keeps its digest, and nothing changes', () => {
  const app = new App()
  app.submit({ main: digest(1) })
  const { version } = app.view.job('app')!
  app.submit({})
  assert.is(app.view.job('app')!.version, version)
})

images('instances that began without a digest are replaced once there is one', () => {
  const app = new App({ count: 2 })
  app.submit({})
  assert.equal(app.running, [undefined, undefined])
  app.submit({ main: digest(1) })
  assert.equal(app.running, Array(2).fill(digest(1)))
})

images('instances of one version with different images are reported until a restart', () => {
  const app = new App()
  const mixed = (): string | undefined => app.view.job('app')!.mixedImages
  app.agents.startedImage = digest(1)
  app.submit({})
  assert.is(mixed(), undefined)
  app.agents.startedImage = digest(2)
  app.ask({ type: 'scale-job', job: 'app', count: 2, ...guard })
  for (const image of [/sha256:1+ on /, /sha256:2+ on /]) assert.match(mixed() ?? '', image)
  app.ask({ type: 'restart-job', job: 'app', ...guard })
  assert.is(mixed(), undefined)
})

images('scheduled and dispatched runs get the digest of their job', () => {
  const app = new App({ type: 'batch', schedule: { every: '30s' } })
  app.submit({ main: digest(1) })
  app.ask(
    { type: 'dispatch-job', job: 'app', token: '0123456789ab', given: {}, copies: null },
    second,
  )
  assert.equal(app.running, Array(3).fill(digest(1)))
})

images('a registry that is not available costs no attempt', () => {
  const app = new App({ type: 'batch', restart: { attempts: 0 } })
  app.agents.startRefusal = { code: 'registry-unavailable', detail: 'it limits requests' }
  app.submit({ main: digest(1) }, 62 * second)
  assert.match(app.view.why('app')!.slots[0]!.reason!, /it limits requests/)
  app.agents.startRefusal = undefined
  app.agents.advance(6 * second)
  const [only, ...others] = app.view.allocations({ job: 'app' })
  assert.equal(others, [])
  assert.is(only!.state, 'running')
  assert.is(only!.body.tries, 1)
  assert.is(only!.body.tasks[0]!.reason, null)
})

images('with waitForImage, a failed pull costs no attempt', () => {
  const app = new App({ type: 'batch', restart: { attempts: 0 }, batch: { waitForImage: true } })
  app.agents.startRefusal = { code: 'image-missing', detail: 'no such tag' }
  app.submit({}, 600 * second)
  assert.match(app.view.why('app').slots[0].reason, /no such tag/)
  app.agents.startRefusal = undefined
  app.agents.advance(301 * second)
  const all = app.view.allocations({ job: 'app' })
  assert.equal(
    all.map(({ state, body }) => [state, body.tries]),
    [['running', 1]],
  )
})

images.run()
