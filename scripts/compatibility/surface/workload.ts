/**
 * The files that the command lines use. Each job has only fields that the first release with its feature knew. A later
 * feature gets a job of its own, so that earlier releases can still be recorded.
 */
import { globSync, readFileSync, writeFileSync } from 'node:fs'
import { resolve } from 'node:path'

/** The task writes its environment into a file of the working directory. */
function task(name: string, rest: string, fields: object = {}): object {
  const script = `cat /proc/$$/environ >${resolve(name)}.environ; ${rest}`
  const process = { command: ['sh', '-c', script] }
  return { name: 'main', process, resources: { cpu: 100, memory: 32 }, stopGrace: '1s', ...fields }
}

const sleep = 'echo hello; exec sleep 600'
const update = { minHealthyTime: '100ms' }
const secret = { PASSWORD: { secret: 'password' } }

function jobs(): { [file: string]: object } {
  const ports = [{ name: 'http' }]
  const checks = [{ type: 'command', command: ['true'], interval: '1s' }]
  const web = { id: 'web', count: 1, services: [{ name: 'web', port: 'http', tags: ['a'] }] }
  const batch = (id: string, fields: object = {}) => ({
    id,
    type: 'batch',
    tasks: [task(id, 'true')],
    ...fields,
  })
  return {
    web: { ...web, tasks: [task('web', sleep, { ports, checks, env: { COLOUR: 'blue' } })] },
    changed: { ...web, tasks: [task('web', sleep, { ports, checks, env: { COLOUR: 'red' } })] },
    huge: { id: 'huge', tasks: [task('huge', sleep, { resources: { cpu: 900_000 } })] },
    once: batch('once'),
    failing: batch('failing', { tasks: [task('failing', 'exit 3')], restart: { attempts: 0 } }),
    resize: batch('resize', { parameters: { required: ['width'], payload: 'required' } }),
    yearly: batch('yearly', { schedule: { cron: '0 3 29 2 *' } }),
    store: {
      id: 'shop/store',
      update,
      volumes: [{ name: 'data', size: 1 }],
      tasks: [task('store', sleep, { env: secret })],
    },
    front: {
      id: 'front',
      update,
      needs: ['web'],
      services: [{ name: 'front', port: 'http', routes: [{ host: 'shop.example' }] }],
      tasks: [task('front', sleep, { ports })],
    },
  }
}

const scenario = `name: small
about: Three members run a job
members: { count: 3 }
workload: [{ load: jobs, within: 1s, jobs: 1, count: 2, cpu: 200, memory: 256 }]
durations: { safety: 3s }
`

export function writeWorkload(): void {
  for (const [name, job] of Object.entries(jobs()))
    writeFileSync(`${name}.json`, JSON.stringify(job))
  writeFileSync('text', 'some text')
  writeFileSync('wrong.json', '{ "id": "wrong" }')
  writeFileSync('compose.yaml', 'name: stack\nservices: { app: { image: "local/app:1" } }\n')
  writeFileSync('small.yaml', scenario)
}

/** These depend on which shell the machine has. */
const ofShells = ['_', 'OLDPWD', 'PWD', 'SHLVL']

/** The names that any task has had in its environment. */
export function taskVariables(): string[] {
  const variables = globSync('*.environ').flatMap((file) => readFileSync(file, 'utf8').split('\0'))
  const names = variables.flatMap((variable) => /^\w+(?==)/.exec(variable) ?? [])
  return names.filter((name) => !ofShells.includes(name))
}

export async function ask(path: string): Promise<string> {
  const signal = AbortSignal.timeout(30_000)
  return (await fetch(process.env.STARLING_API + path, { signal })).text()
}
