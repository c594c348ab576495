/** A node with `--image-keys` runs what its key has signed, and nothing that only looks like it. */
import assert from 'node:assert/strict'
import { join } from 'node:path'
import { type LocalAgent, LocalCluster, until } from '../../cluster/cluster.ts'
import { freePorts } from '../../cluster/ports.ts'
import { said, says } from '../../testbed/client/command-line.ts'
import { whyNoEngine } from '../../testbed/docker-engine.ts'
import { enterSealedNetwork } from '../../testbed/sealed.ts'
import { cosignDirectory, type Format, password, RegistryBed, user } from './bed.ts'

const refusal = (why: string) => new RegExp(`policy image-keys: n1 .*${why}`)

export async function trySignatures(): Promise<boolean> {
  const lack = whyNoEngine()
  if (lack !== undefined) throw new Error(lack)
  // There are no downloads in the sealed network, where the engine and the registry share the loopback.
  cosignDirectory()
  enterSealedNetwork()
  const cluster = new LocalCluster({ agents: 1, runtime: 'docker', flags: ['--on-stop', 'keep'] })
  const bed = new RegistryBed(cluster.directory, (await freePorts(1))[0]!)
  try {
    await bed.up()
    const trial = new SignatureTrial(bed, await cluster.add([], bed.env), cluster)
    await trial.run()
    return trial.failures === 0
  } finally {
    await cluster.stop()
    await bed.down()
    bed.engine.down()
  }
}

class SignatureTrial {
  failures = 0
  readonly #bed: RegistryBed
  readonly #agent: LocalAgent
  readonly #cluster: LocalCluster
  #jobs = 0

  constructor(bed: RegistryBed, agent: LocalAgent, cluster: LocalCluster) {
    this.#bed = bed
    this.#agent = agent
    this.#cluster = cluster
  }

  async run(): Promise<void> {
    await this.#cluster.whole()
    await said(this.#agent, 'secret set registry', password)
    await this.#introduce()
    for (const format of ['classic', 'bundle'] as const) await this.#forge(format)
    await this.#withoutRegistry()
    await this.#changeKeys()
  }

  /** The node gets its keys while an unsigned container runs. */
  async #introduce(): Promise<void> {
    const [bed, agent] = [this.#bed, this.#agent]
    const name = `${bed.host}/shop/early:1`
    bed.push(name, 'early')
    const id = await this.#submit(name)
    await says(agent, `logs ${id}`, /early/)
    await this.#restart('ours')
    await this.#step('a container from before goes on, and does not start again', async () => {
      await says(agent, 'nodes', /a task keeps running.*image-keys.*before it has verified/)
      bed.run(`docker kill $(docker ps -q -f label=starling.job=${id})`)
      await says(agent, `status ${id}`, refusal('no signatures found'))
      await said(agent, `stop ${id}`)
    })
    await this.#expect('an image that no pattern names', 'nginx:1', refusal('has no key'))
    await this.#expect('one that needs no signature', 'local/busybox:1', /free/, {
      args: ['sh', '-c', 'echo free; exec sleep 3600'],
    })
  }

  async #forge(format: Format): Promise<void> {
    const bed = this.#bed
    const tag = (name: string) => `${bed.host}/shop/${format}:${name}`
    const expect = (what: string, image: string, outcome: RegExp, more: object = {}) =>
      this.#expect(`${format}: ${what}`, image, outcome, more)
    const good = bed.push(tag('good'), 'genuine')
    bed.sign(good, 'ours', format)
    bed.build(tag('good'), 'planted')
    await expect('signed, while the engine has another image of its name', tag('good'), /genuine/)
    await expect('signed, and named by its digest', good, /genuine/)
    const unsigned = bed.push(tag('unsigned'), 'unsigned')
    await expect('unsigned', tag('unsigned'), refusal('no signatures found'))
    bed.run(`docker pull ${tag('unsigned')}`)
    await expect('unsigned, and in the engine', tag('unsigned'), refusal('no signatures'), {
      pull: 'never',
    })
    bed.sign(bed.push(tag('foreign'), 'foreign'), 'theirs', format)
    await expect('signed by another key', tag('foreign'), refusal('no matching'))
    bed.sign(bed.push(tag('moved'), 'first'), 'ours', format)
    bed.push(tag('moved'), 'second')
    await expect('a tag that has moved since', tag('moved'), refusal('no signatures found'))
    await this.#step(`${format}: a job keeps its digest when its tag moves`, async () => {
      const id = await this.#submit(tag('good'))
      await says(this.#agent, `logs ${id}`, /genuine/)
      bed.push(tag('good'), 'replaced')
      bed.run(`docker rm -f $(docker ps -q -f label=starling.job=${id})`)
      await until(() => this.#printed(id).includes('genuine'), `${id} runs again`, 60_000, 300)
      await said(this.#agent, `stop ${id}`)
    })
    for (const pull of ['missing', 'always', 'possible'])
      await expect(`a new job of that tag, pull: ${pull}`, tag('good'), refusal('no signatures'), {
        pull,
      })
    await bed.copySignature(good, unsigned, format)
    await expect('the signature of another image', tag('unsigned'), refusal('no matching.*digest'))
    bed.run('echo {} > failed.json')
    const attest = 'attest --predicate failed.json --type https://example.com/failed'
    bed.sign(bed.push(tag('attested'), 'attested'), 'ours', format, attest)
    // cosign finds an attestation among the signatures only in the bundle format.
    const why = format === 'bundle' ? 'not a signature' : 'no signatures found'
    await expect('only an attestation of the key', tag('attested'), refusal(why))
  }

  async #withoutRegistry(): Promise<void> {
    const [bed, agent] = [this.#bed, this.#agent]
    const [known, fresh] = [`${bed.host}/shop/known:1`, `${bed.host}/shop/fresh:1`]
    bed.sign(bed.push(known, 'genuine'), 'ours', 'bundle')
    bed.sign(bed.push(fresh, 'fresh'), 'ours', 'bundle')
    bed.run(`docker pull ${fresh}`)
    await this.#expect('without the login', fresh, refusal("did not return the image's digest"), {
      credentials: undefined,
    })
    const id = await this.#submit(known)
    await says(agent, `logs ${id}`, /genuine/)
    await bed.down()
    await this.#restart('ours')
    await this.#step('registry down: a new agent adopts a container and restarts it', async () => {
      assert.doesNotMatch(await said(agent, 'nodes'), /keeps? running/)
      bed.run(`docker kill $(docker ps -q -f label=starling.job=${id})`)
      await says(agent, `logs ${id}`, /genuine.*genuine/s)
      await said(agent, `stop ${id}`)
    })
    for (const pull of ['missing', 'possible'])
      await this.#expect(`registry down: verified before, pull: ${pull}`, known, /genuine/, {
        pull,
      })
    const isDown = refusal("did not return the image's digest")
    await this.#expect('registry down: pull: always', known, isDown, { pull: 'always' })
    await this.#expect('registry down: in the engine, and never verified', fresh, isDown)
    await bed.up()
  }

  async #changeKeys(): Promise<void> {
    const [bed, { directory }] = [this.#bed, this.#cluster]
    const [ours, theirs] = [`${bed.host}/shop/known:1`, `${bed.host}/shop/bundle:foreign`]
    await this.#restart('ours', 'theirs')
    await this.#expect('the second of two keys', theirs, /foreign/)
    bed.run(`cp theirs.pub ${join(directory, 'ours.pub')}`)
    await this.#expect('verified by a key that was replaced since', ours, refusal('no matching'))
  }

  /** Images of the repositories in `shop/` need a signature by one of these keys from now on. */
  async #restart(...keys: string[]): Promise<void> {
    const entry = (key: string) => `${this.#bed.host}/shop/*=${this.#cluster.directory}/${key}.pub`
    await this.#agent.terminate()
    this.#agent.start(['--image-keys', [...keys.map(entry), 'local/*=none'].join(',')])
    await this.#cluster.whole()
  }

  async #submit(image: string, more: object = {}): Promise<string> {
    const id = `job${++this.#jobs}`
    const credentials = { user, password: { secret: 'registry' } }
    const task = { name: 'main', docker: { image, credentials, ...more } }
    await said(this.#agent, 'run -', JSON.stringify({ id, tasks: [{ ...task, stopGrace: '1s' }] }))
    return id
  }

  /** Returns the output of the job's running containers. */
  #printed(id: string): string {
    return this.#bed.run(`docker ps -q -f label=starling.job=${id} | xargs -r -n1 docker logs`)
  }

  /** `outcome` is what the container prints, or the refusal. After a refusal there must be no container. */
  #expect(what: string, image: string, outcome: RegExp, more: object = {}): Promise<void> {
    return this.#step(
      `${what}: ${/policy/.test(outcome.source) ? 'refused' : 'runs'}`,
      async () => {
        const id = await this.#submit(image, more)
        const containers = () => this.#bed.run(`docker ps -aq -f label=starling.job=${id}`)
        let status = ''
        const isDecided = async () => {
          status = await said(this.#agent, `status ${id}`)
          return containers() !== '' || /policy/.test(status)
        }
        try {
          await until(isDecided, `${id} runs or is refused`, 60_000, 300)
          if (/policy/.test(outcome.source)) assert.match(status, outcome)
          else await says(this.#agent, `logs ${id}`, outcome)
          assert.equal(containers() === '', /policy/.test(outcome.source))
        } finally {
          await said(this.#agent, `stop ${id}`)
        }
      },
    )
  }

  async #step(what: string, body: () => Promise<void>): Promise<void> {
    const failure = await body().catch((error: Error) => error)
    if (failure) this.failures++
    process.stdout.write(failure ? `FAIL ${what}: ${failure.message}\n` : `ok   ${what}\n`)
  }
}
