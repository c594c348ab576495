/** Builds the operator, and installs it with its definition, permissions and webhooks. */

import { execFileSync } from 'node:child_process'
import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { image } from '../../testbed/docker-engine.ts'
import { buildProgram } from '../public-operators/programs.ts'
import { programsMount, programsVolume, type ServicesBed } from '../services/bed.ts'

const program = join(programsMount.mountPath, 'site-operator')
const metadata = { name: 'operator' }
const labels = { app: 'operator' }
const sites = { apiGroups: ['example.com'], resources: ['sites'] }

export function buildOperator(): void {
  buildProgram('site-operator', join(import.meta.dirname, 'program'))
}

function definition(): object {
  const object = (properties: object): object => ({ type: 'object', properties })
  const [string, integer] = [{ type: 'string' }, { type: 'integer' }]
  const openAPIV3Schema = object({
    spec: object({ text: string, language: string, replicas: integer }),
    status: object({ observedGeneration: integer, readyReplicas: integer }),
  })
  const version = { name: 'v1', served: true, storage: true, subresources: { status: {} } }
  return {
    apiVersion: 'apiextensions.k8s.io/v1',
    kind: 'CustomResourceDefinition',
    metadata: { name: 'sites.example.com' },
    spec: {
      group: 'example.com',
      scope: 'Namespaced',
      names: { kind: 'Site', plural: 'sites' },
      versions: [{ ...version, schema: { openAPIV3Schema } }],
    },
  }
}

function deployment(): object {
  const container = {
    name: 'operator',
    image,
    command: [program],
    ports: [{ containerPort: 9443 }, { containerPort: 8080 }],
    resources: { requests: { cpu: '500m', memory: '256Mi' } },
    readinessProbe: { tcpSocket: { port: 8080 }, periodSeconds: 1, timeoutSeconds: 5 },
    volumeMounts: [
      programsMount,
      { name: 'tls', mountPath: '/tmp/k8s-webhook-server/serving-certs' },
    ],
  }
  const selector = { matchLabels: labels }
  const apart = { topologyKey: 'kubernetes.io/hostname', labelSelector: selector }
  const spec = {
    serviceAccountName: 'operator',
    affinity: { podAntiAffinity: { requiredDuringSchedulingIgnoredDuringExecution: [apart] } },
    containers: [container],
    volumes: [programsVolume, { name: 'tls', secret: { secretName: 'operator' } }],
  }
  return {
    apiVersion: 'apps/v1',
    kind: 'Deployment',
    metadata,
    spec: { replicas: 2, selector, template: { metadata: { labels }, spec } },
  }
}

/** Returns the data of a TLS Secret. */
function certificate(directory: string): Record<'tls.crt' | 'tls.key', string> {
  const request = `req -x509 -newkey rsa:2048 -nodes -keyout tls.key -out tls.crt -subj /CN=operator
    -addext subjectAltName=DNS:operator.shop.svc`
  execFileSync('openssl', request.split(/\s+/), { cwd: directory, stdio: 'pipe' })
  const read = (name: string): string => readFileSync(join(directory, name), 'base64')
  return { 'tls.crt': read('tls.crt'), 'tls.key': read('tls.key') }
}

async function createWebhooks(bed: ServicesBed, caBundle: string): Promise<void> {
  const apiVersion = 'admissionregistration.k8s.io/v1'
  const kinds = {
    mutate: 'MutatingWebhookConfiguration',
    validate: 'ValidatingWebhookConfiguration',
  }
  for (const [verb, kind] of Object.entries(kinds)) {
    const service = { namespace: 'shop', name: 'operator', path: `/${verb}-example-com-v1-site` }
    const webhook = {
      name: `${verb}.example.com`,
      admissionReviewVersions: ['v1'],
      sideEffects: 'None',
      failurePolicy: 'Fail',
      clientConfig: { service, caBundle },
      rules: [{ ...sites, apiVersions: ['v1'], operations: ['CREATE', 'UPDATE'] }],
    }
    const configuration = { apiVersion, kind, metadata, webhooks: [webhook] }
    await bed.ask('POST', `/apis/${apiVersion}/${kind.toLowerCase()}s`, configuration)
  }
}

export async function installOperator(bed: ServicesBed): Promise<void> {
  const data = certificate(bed.cluster.directory)
  const verbs = ['get', 'list', 'watch', 'create', 'update', 'patch', 'delete']
  const ports = [{ port: 443, targetPort: 9443 }]
  await bed.ask('POST', '/apis/apiextensions.k8s.io/v1/customresourcedefinitions', definition())
  await bed.create({ apiVersion: 'v1', kind: 'Namespace', metadata: { name: 'shop' } })
  await bed.createAccount('operator', 'Role', [
    { ...sites, resources: ['sites', 'sites/status', 'sites/finalizers'], verbs },
    { apiGroups: [''], resources: ['configmaps', 'services', 'pods', 'events'], verbs },
    { apiGroups: ['apps'], resources: ['deployments'], verbs },
    { apiGroups: ['coordination.k8s.io'], resources: ['leases'], verbs },
  ])
  await bed.create(
    { apiVersion: 'v1', kind: 'Secret', metadata, type: 'kubernetes.io/tls', data },
    { apiVersion: 'v1', kind: 'Service', metadata, spec: { selector: labels, ports } },
    deployment(),
  )
  await createWebhooks(bed, data['tls.crt'])
}
