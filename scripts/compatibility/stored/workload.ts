/** What a user stores with a release. A release that lacks a feature refuses its part, and that is left out. */

/** Each task prints its last argument, so its log shows what was filled in. */
function printing(argument: string, rest: object = {}, then = 'exec sleep 3600'): object {
  const command = ['sh', '-c', `echo "$0"; ${then}`, argument]
  return { name: 'main', process: { command }, resources: { cpu: 10, memory: 16 }, ...rest }
}

function script(text: string, rest: object): object {
  return printing('', { process: { command: ['sh', '-c', `${text}; exec sleep 3600`] }, ...rest })
}

const ports = [{ name: 'http' }]
const web = { id: 'web', services: [{ name: 'web', port: 'http', tags: ['blue'] }] }

/** No engine runs it. It has every field that a container had in format 1. */
const container = {
  name: 'main',
  docker: {
    image: 'nginx:1.27',
    entrypoint: ['nginx'],
    args: ['-g', 'daemon off;'],
    directory: '/srv',
    network: 'host',
    user: '101',
    mounts: [{ source: '/srv/media', target: '/media', readOnly: true }],
    readOnly: true,
    pull: 'never',
  },
  ports: [{ name: 'http', host: 8080 }],
  checks: [{ type: 'http', port: 'http', path: '/healthz' }],
  stopSignal: 'SIGQUIT',
}

export const jobs: readonly { readonly id: string; readonly [field: string]: unknown }[] = [
  { ...web, tasks: [printing('web', { ports, checks: [{ type: 'command', command: ['true'] }] })] },
  { id: 'own-variable', tasks: [printing('port-$PORT_HTTP', { ports })] },
  { id: 'own-env', tasks: [printing('argument-$A', { env: { A: 'b' } })] },
  { id: 'in-script', tasks: [script(`echo '$A' '$$A'`, { env: { A: 'b' } })] },
  { id: 'braces', tasks: [printing('{starling.job}')] },
  { id: 'everywhere', type: 'system', tasks: [printing('everywhere')] },
  { id: 'finished', type: 'batch', count: 2, tasks: [printing('finished', {}, 'true')] },
  { id: 'mounted', tasks: [container], spread: [{ attribute: 'label.zone' }] },
  { id: 'deleted', tasks: [printing('deleted')] },
  {
    id: 'shop/db',
    volumes: [{ name: 'data', size: 1 }],
    tasks: [
      script(
        'cd "$VOLUME_DATA"; [ -f id ] || echo "$STARLING_ALLOCATION" >id; echo $(cat id) $PASSWORD $LIMIT',
        {
          env: { PASSWORD: { secret: 'shop/password' }, LIMIT: '{starling.var.shop/limit}' },
        },
      ),
    ],
  },
  {
    id: 'yearly',
    type: 'batch',
    schedule: { cron: '0 3 29 2 *' },
    tasks: [printing('yearly', {}, 'true')],
  },
]

export const configMap = {
  path: '/api/v1/namespaces/default/configmaps',
  object: {
    apiVersion: 'v1',
    kind: 'ConfigMap',
    metadata: { name: 'settings' },
    data: { colour: 'blue' },
  },
}

/** They run before the jobs are submitted, in a directory that has the file `text`. */
export const linesBefore: readonly string[] = [
  'secret set shop/password --file text',
  'vars set shop/limit=100',
  'quotas set shop --limit cpu=1000',
  'preemption on',
  'label n1 zone=a',
  'token --role read --name ci',
  'join-command --ttl 1h',
  'push text --copies 1',
  'keyring rotate --yes',
]

export const linesAfter: readonly string[] = ['scale web 2', 'stop deleted']

/** What is asked of the agent in the end, and the fields of the answers that have to stay the same. */
export const questions: { readonly [path: string]: readonly string[] } = {
  '/v1/jobs': ['id', 'version', 'count', 'spec'],
  '/v1/jobs/finished/allocations': ['id', 'state'],
  '/v1/jobs/web/allocations': ['id', 'ports'],
  '/v1/nodes': ['id', 'name', 'labels'],
  '/v1/secrets': ['name', 'version'],
  '/v1/variables': ['name', 'value'],
  '/v1/quotas': ['folder', 'limit'],
  '/v1/tokens': ['id', 'name'],
  '/v1/volumes': ['id', 'job', 'slot'],
  '/v1/artifacts': ['sha256', 'bytes'],
  [configMap.path]: ['data'],
}
