/** An installed `starling` outside the checkout, and what every install has to do. */
import { spawn, spawnSync } from 'node:child_process'
import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import * as assert from 'uvu/assert'
import { until } from '../../scripts/cluster/cluster.ts'
import { freePorts } from '../../scripts/cluster/ports.ts'

export class Installed {
  readonly program: string
  readonly #folder: string
  readonly #env: { [name: string]: string }

  /** It runs in `folder`, with `path` as its PATH. */
  constructor(program: string, folder: string, path: string) {
    this.program = program
    this.#folder = folder
    this.#env = { PATH: path, HOME: folder, LANG: 'C.UTF-8' }
  }

  /** Runs any command as the user of this install. */
  run([program, ...words]: readonly string[], given: object = {}) {
    const env = { ...this.#env, ...given }
    return spawnSync(program!, words, {
      cwd: this.#folder,
      env,
      encoding: 'utf8',
      timeout: 120_000,
    })
  }

  said(words: readonly string[], given: object = {}): string {
    const { status, stdout, stderr } = this.run([this.program, ...words], given)
    assert.is(status, 0, `starling ${words.join(' ')} ended with ${status}: ${stderr}`)
    return stdout
  }

  /** Commands and `fetch` reach the agent at `STARLING_API`. */
  async withAgent(
    flags: readonly string[],
    body: (at: { STARLING_API: string }) => Promise<void>,
  ): Promise<void> {
    const [api, listen] = await freePorts(2)
    const at = { STARLING_API: `http://127.0.0.1:${api}` }
    const words = [
      ...['agent', '--api', `127.0.0.1:${api}`, '--listen', `127.0.0.1:${listen}`],
      ...['--data', join(this.#folder, 'data'), '--runtime', 'process', '--memory', '1024'],
    ]
    const options = { cwd: this.#folder, env: this.#env, stdio: 'ignore' } as const
    const agent = spawn(this.program, [...words, ...flags], options)
    const ended = new Promise((resolve) => agent.once('exit', resolve))
    const isReady = () =>
      fetch(`${at.STARLING_API}/readyz`).then(
        ({ ok }) => ok,
        () => false,
      )
    try {
      await until(isReady, 'the agent is ready', 60_000)
      await body(at)
    } finally {
      agent.kill('SIGTERM')
      await ended
    }
    assert.is(agent.exitCode, 0)
  }

  async checkJob(file: string, at: object): Promise<void> {
    this.said(['run', file, '--wait'], at)
    await until(() => /hello from/.test(this.said(['logs', 'hello'], at)), 'it says hello', 60_000)
  }

  async checkConsole(api: string): Promise<void> {
    const page = await (await fetch(api, { headers: { accept: 'text/html' } })).text()
    const [, path] = /<script[^>]* src="([^"]+)"/.exec(page) ?? []
    assert.ok(path, page)
    const script = await fetch(new URL(path, api))
    assert.is(script.status, 200)
    assert.match(script.headers.get('content-type')!, 'javascript')
    assert.ok((await script.text()).length > 0)
  }

  /** `starling upgrade` of released agents needs the bare version on stdout. */
  async checkVersion(
    expected: { version: string; commit: string | undefined },
    at: { STARLING_API: string },
  ): Promise<void> {
    const { stdout, stderr } = this.run([this.program, 'version'])
    assert.is(stdout, `${expected.version}\n`)
    assert.is(stderr, expected.commit === undefined ? '' : `commit ${expected.commit}\n`)
    const answer = async (path: string) => (await fetch(at.STARLING_API + path)).json()
    const program = JSON.parse(this.said(['version', '--json']))
    const [cluster, nodes] = [await answer('/v1/cluster'), await answer('/v1/nodes')]
    for (const { version, commit } of [program, cluster, nodes.items[0]])
      assert.equal({ version, commit }, expected)
    const cells = `${expected.version} ${expected.commit ?? ''}`
    assert.match(this.said(['nodes'], at).replace(/ +/g, ' '), cells)
  }

  checkSimulator(): void {
    const words = '--scenario quiet --members 5 --seconds 2 --seeds 2 --workers 2 --report report'
    this.said(['sim', ...words.split(' ')])
    const report = readFileSync(join(this.#folder, 'report/seed-2/report.html'), 'utf8')
    assert.match(report, /getElementById/)
  }
}
