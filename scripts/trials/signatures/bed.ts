/** A real registry, an engine that fills it, and a real cosign with two pairs of keys. All is on the loopback. */
import { type ChildProcess, execFileSync, spawn } from 'node:child_process'
import { once } from 'node:events'
import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { until } from '../../cluster/cluster.ts'
import { image, startEngine } from '../../testbed/docker-engine.ts'
import { fromConda } from '../clients/bed.ts'

export const [user, password] = ['deploy', 'swordfish']
const passwords = `${user}:$2b$04$abcdefghijklmnopqrstuugIEnm3ZbWF6xb2GcoE3L1CoGJFMKtu.\n`
const authorization = `Basic ${btoa(`${user}:${password}`)}`

/** `classic` is the tag `sha256-….sig`, and `bundle` is what cosign 3 writes by default. */
export type Format = 'classic' | 'bundle'

/** Downloads cosign the first time. */
export function cosignDirectory(): string {
  return fromConda('cosign', '3.0.4')
}

export class RegistryBed {
  readonly engine = startEngine()
  readonly host: string
  /** With this an agent finds the engine and cosign. */
  readonly env = {
    DOCKER_HOST: `unix://${this.engine.socketPath}`,
    PATH: `${cosignDirectory()}:${process.env.PATH}`,
  }
  readonly #directory: string
  #registry: ChildProcess | undefined

  constructor(directory: string, port: number) {
    this.#directory = directory
    this.host = `127.0.0.1:${port}`
    const settings = {
      version: '0.1',
      storage: { filesystem: { rootdirectory: join(directory, 'registry') } },
      auth: { htpasswd: { realm: 'trial', path: join(directory, 'passwords') } },
      http: { addr: this.host },
    }
    writeFileSync(join(directory, 'registry.json'), JSON.stringify(settings))
    writeFileSync(join(directory, 'passwords'), passwords)
    const auths = { [this.host]: { auth: btoa(`${user}:${password}`) } }
    writeFileSync(join(directory, 'config.json'), JSON.stringify({ auths }))
    for (const key of ['ours', 'theirs'])
      this.run(`cosign generate-key-pair --output-key-prefix ${key}`)
    process.once('exit', () => this.#registry?.kill('SIGKILL'))
  }

  /** Runs a line of the shell with a login that the agent does not have. */
  run(line: string): string {
    const [cwd, stdio] = [this.#directory, 'pipe' as const]
    const env = { ...this.env, DOCKER_CONFIG: cwd, HOME: cwd, COSIGN_PASSWORD: '' }
    return execFileSync('sh', ['-ec', line], { cwd, env, stdio, encoding: 'utf8' }).trim()
  }

  async up(): Promise<void> {
    const settings = join(this.#directory, 'registry.json')
    this.#registry = spawn('docker-registry', ['serve', settings], { stdio: 'ignore' })
    const answers = () => fetch(`http://${this.host}/v2/`).then(Boolean, () => false)
    await until(answers, 'the registry answers', 60_000)
  }

  async down(): Promise<void> {
    if (this.#registry?.kill('SIGKILL')) await once(this.#registry, 'exit')
  }

  /** Gives the engine an image of this name, which prints `word` and then sleeps. */
  build(name: string, word: string): void {
    const command = JSON.stringify(['sh', '-c', `echo ${word}; exec sleep 3600`])
    this.run(
      `c=$(docker create ${image}); docker commit -c 'CMD ${command}' $c ${name}; docker rm $c`,
    )
  }

  /** Returns the name with its digest. The engine keeps nothing of the image. */
  push(name: string, word: string): string {
    this.build(name, word)
    const [digest] = /sha256:\w{64}/.exec(this.run(`docker push ${name}`))!
    this.run(`docker rmi ${name}`)
    return `${name.replace(/:[^:]*$/, '')}@${digest}`
  }

  sign(pinned: string, key: string, format: Format, verb = 'sign'): void {
    const offline = '--use-signing-config=false --tlog-upload=false'
    const form = `--new-bundle-format=${format === 'bundle'}`
    this.run(`cosign ${verb} -y --key ${key}.key ${offline} ${form} ${pinned}`)
  }

  /** Does what somebody can do who may write into the repository, and has no key. */
  async copySignature(from: string, to: string, format: Format): Promise<void> {
    const end = format === 'classic' ? '.sig' : ''
    const url = (pinned: string) =>
      `http://${pinned.replace('/', '/v2/').replace('@sha256:', '/manifests/sha256-')}${end}`
    const type = `application/vnd.oci.image.${format === 'classic' ? 'manifest' : 'index'}.v1+json`
    const headers = { authorization, accept: type, 'content-type': type }
    const body = await (await fetch(url(from), { headers })).text()
    const { status } = await fetch(url(to), { method: 'PUT', headers, body })
    if (status !== 201) throw new Error(`the registry has not taken the copy: ${status}`)
  }
}
