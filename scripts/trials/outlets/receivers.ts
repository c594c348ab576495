/** Real receivers on the first machine of a bed: rsyslog, VictoriaLogs, the OpenTelemetry Collector, and a webhook. */
import { type ChildProcess, execFileSync, spawn } from 'node:child_process'
import { randomBytes } from 'node:crypto'
import { once } from 'node:events'
import { existsSync, mkdtempSync, openSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { installed } from '../clients/bed.ts'

export const host = '10.66.0.1'
export type Name = 'rsyslog' | 'victoria' | 'collector' | 'hook'

const victoria = 'github.com/VictoriaMetrics/VictoriaLogs/app/victoria-logs'
const collectorParts = [
  'go.opentelemetry.io/collector/otelcol@v0.165.0',
  'go.opentelemetry.io/collector/receiver/otlpreceiver@v0.165.0',
  'github.com/open-telemetry/opentelemetry-collector-contrib/exporter/fileexporter@v0.165.1',
]

/** Returns the path of the program. The first time this takes some minutes. */
function builtWithGo(name: string, modules: readonly string[], main: string): string {
  const script = `cd "$(mktemp -d)" && trap 'rm -r "$PWD"' EXIT && cp "$2" . && go mod init receiver &&
    go get ${modules.join(' ')} && CGO_ENABLED=0 go build -mod=mod -o "$1/${name}" ${main}`
  const source = join(import.meta.dirname, 'collector.go')
  return join(
    installed(name, (directory) => ['sh', '-c', script, 'sh', directory, source]),
    name,
  )
}

export class Receivers {
  readonly directory = mkdtempSync(join(tmpdir(), 'starling-receivers-'))
  readonly outlets = join(this.directory, 'outlets.yaml')
  /** This command enters the first machine. */
  wrap: readonly string[] = []
  readonly #commands: { readonly [name in Name]: readonly string[] }
  readonly #running = new Map<Name, ChildProcess>()

  constructor() {
    const [secret, other] = [0, 1].map(() => `whsec_${randomBytes(32).toString('base64')}`)
    const pip = ['python3', '-m', 'pip', 'install', '-q', 'standardwebhooks==1.4.2', '--target']
    const library = installed('standardwebhooks', (directory) => [...pip, directory])
    const hook = ['python3', join(import.meta.dirname, 'hook.py'), '9000', secret!]
    this.#commands = {
      rsyslog: [
        'rsyslogd',
        '-n',
        '-iNONE',
        '-f',
        this.#write('rsyslog.conf', this.#rsyslogSettings()),
      ],
      victoria: [builtWithGo('victoria-logs', [`${victoria}@v1.52.2`], victoria)],
      collector: [builtWithGo('collector', collectorParts, '.'), '--config=file:collector.yaml'],
      hook: ['env', `PYTHONPATH=${library}`, ...hook],
    }
    const certificate = `req -x509 -newkey rsa:2048 -nodes -keyout key.pem -out cert.pem -subj /CN=logs`
    const name = ['-addext', `subjectAltName=IP:${host}`]
    execFileSync('openssl', [...certificate.split(' '), ...name], {
      cwd: this.directory,
      stdio: 'ignore',
    })
    this.#write('collector.yaml', JSON.stringify(collectorSettings))
    this.#write('outlets.yaml', JSON.stringify(outletsWith([other!, secret!])))
    process.once('exit', () => this.close())
  }

  start(...names: Name[]): void {
    for (const name of names) {
      const [first, ...rest] = [...this.wrap, ...this.#commands[name]]
      const [out, err] = ['out', 'err'].map((end) =>
        openSync(join(this.directory, `${name}.${end}`), 'a'),
      )
      this.#running.set(
        name,
        spawn(first!, rest, { cwd: this.directory, stdio: ['ignore', out, err] }),
      )
    }
  }

  async stop(...names: Name[]): Promise<void> {
    const stopped = names.map((name) => this.#running.get(name)!)
    for (const child of stopped) child.kill()
    await Promise.all(stopped.map((child) => once(child, 'exit')))
  }

  /** Returns the whole lines of a file that a receiver writes. */
  lines(name: string): string[] {
    const file = join(this.directory, name)
    return existsSync(file) ? readFileSync(file, 'utf8').split('\n').slice(0, -1) : []
  }

  close(): void {
    for (const child of this.#running.values()) child.kill('SIGKILL')
    rmSync(this.directory, { recursive: true, force: true, maxRetries: 5 })
  }

  #write(name: string, text: string): string {
    writeFileSync(join(this.directory, name), text)
    return join(this.directory, name)
  }

  #rsyslogSettings(): string {
    const [cert, key] = ['cert.pem', 'key.pem'].map((name) => join(this.directory, name))
    const output = (name: string) =>
      `ruleset(name="${name}") { action(type="omfile" file="${this.directory}/${name}.log" template="fields") }`
    return `global(DefaultNetstreamDriverCAFile="${cert}" DefaultNetstreamDriverCertFile="${cert}"
        DefaultNetstreamDriverKeyFile="${key}" parser.escapeControlCharactersOnReceive="off")
      module(load="imptcp")
      module(load="imtcp" StreamDriver.Name="gtls" StreamDriver.Mode="1" StreamDriver.AuthMode="anon")
      template(name="fields" type="string" string="%app-name% %syslogseverity-text% %msg%\\n")
      ${output('tcp')}
      ${output('tls')}
      input(type="imptcp" port="514" ruleset="tcp")
      input(type="imtcp" port="6514" ruleset="tls")\n`
  }
}

const collectorSettings = {
  receivers: {
    otlp: {
      protocols: {
        http: { endpoint: `${host}:4318`, tls: { cert_file: 'cert.pem', key_file: 'key.pem' } },
      },
    },
  },
  exporters: {
    'file/logs': { path: 'logs.json', append: true },
    'file/traces': { path: 'traces.json', append: true },
  },
  service: {
    pipelines: {
      logs: { receivers: ['otlp'], exporters: ['file/logs'] },
      traces: { receivers: ['otlp'], exporters: ['file/traces'] },
    },
  },
}

function outletsWith(secrets: readonly string[]) {
  return {
    webhooks: [{ name: 'hook', url: `http://${host}:9000/`, secrets }],
    logs: [
      { name: 'tcp', type: 'syslog', url: `tcp://${host}:514` },
      { name: 'tls', type: 'syslog', url: `tls://${host}:6514`, ca: 'cert.pem' },
      { name: 'loki', type: 'loki', url: `http://${host}:9428/insert/loki/api/v1/push` },
      { name: 'otlp', type: 'otlp', url: `https://${host}:4318/v1/logs`, ca: 'cert.pem' },
    ],
    traces: { url: `https://${host}:4318/v1/traces`, ca: 'cert.pem' },
  }
}
