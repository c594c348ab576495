/** What runs in the cluster during an upgrade. Tasks note what they do in files of one directory. */
import { existsSync, readFileSync } from 'node:fs'
import { join } from 'node:path'

export const secret = 'the password of before'
export const greeting = 'hello from a container\n'
/** The three nodes that are upgraded have this label. Others come and go. */
export const staying = { attribute: 'label.stays', operator: '=', value: 'yes' }

const spread = { count: 3, constraints: [staying, { attribute: 'node.name', operator: 'unique' }] }
const update = { minHealthyTime: '1s' }
const small = { name: 'main', resources: { cpu: 10, memory: 16 }, stopGrace: '1s' }
const checks = [{ type: 'http', port: 'http', path: '/index.html', interval: '3s' }]

export function shellJob(id: string, script: string, job: object = {}, task: object = {}) {
  const tasks = [{ ...small, process: { command: ['sh', '-c', script] }, ...task }]
  return { id, constraints: [staying], update, tasks, ...job }
}

/** One instance on each of the three nodes. */
export function everywhere(id: string) {
  return shellJob(id, 'echo "here is $STARLING_NODE"; exec sleep 3600', spread)
}

export class Workload {
  readonly #directory: string
  readonly #image: string

  constructor(directory: string, image: string) {
    this.#directory = directory
    this.#image = image
  }

  linesOf(name: string): string[] {
    const file = join(this.#directory, name)
    return existsSync(file) ? readFileSync(file, 'utf8').trim().split('\n') : []
  }

  jobs(): object[] {
    const at = this.#directory
    const served = (name: string) => ({ ...spread, services: [{ name, port: 'http', listen: 80 }] })
    const serve = `printf '${greeting}' >index.html; exec busybox httpd -f -p "$PORT_HTTP"`
    const docker = { image: this.#image, args: ['httpd', '-f', '-p', '80', '-h', '/www'] }
    const container = { ...small, docker, ports: [{ name: 'http', container: 80 }], checks }
    // The lock of the slot tells whether two instances ever ran at the same time.
    const hold = `
      exec 9>>"${at}/ledger-$STARLING_SLOT.lock"
      flock -n 9 || { echo "$STARLING_ALLOCATION" >>${at}/overlaps; exit 1; }
      exec sleep 3600`
    const store = `
      [ -e "$VOLUME_DATA/first" ] || echo "$STARLING_ALLOCATION" >"$VOLUME_DATA/first"
      echo "$(cat "$VOLUME_DATA/first") $PASSWORD" >>${at}/store
      exec sleep 3600`
    const env = { PASSWORD: { secret: 'password' } }
    return [
      shellJob('web', serve, served('web'), { ports: [{ name: 'http' }], checks }),
      { id: 'box', ...served('box'), update, tasks: [container] },
      shellJob('ledger', hold, { ...spread, singleton: true }),
      shellJob('store', store, { volumes: [{ name: 'data', size: 1 }] }, { env }),
      shellJob('report', `echo ran >>${at}/report`, { type: 'batch', count: 3, update: undefined }),
    ]
  }

  /** Objects of Kubernetes, by the path of their collection. The Deployment is the job `pod`. */
  objects(): [collection: string, object: { metadata: { name: string } }][] {
    const labels = { app: 'pod' }
    const main = {
      name: 'main',
      image: this.#image,
      command: ['sleep', '3600'],
      envFrom: [{ configMapRef: { name: 'colours' } }],
    }
    const pod = { containers: [main], terminationGracePeriodSeconds: 1 }
    const spec = {
      selector: { matchLabels: labels },
      template: { metadata: { labels }, spec: pod },
    }
    const colours = { metadata: { name: 'colours' }, data: { SKY: 'blue' } }
    const deployment = { metadata: { name: 'pod' }, spec }
    return [
      ['/api/v1/namespaces/default/configmaps', colours],
      ['/apis/apps/v1/namespaces/default/deployments', deployment],
    ]
  }
}
