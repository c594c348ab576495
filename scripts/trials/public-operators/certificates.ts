/** cert-manager gets a certificate from Pebble by an HTTP-01 challenge, and the built-in ingress serves it. */
import assert from 'node:assert/strict'
import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { untilSucceeds } from '../../cluster/wait.ts'
import { image } from '../../testbed/docker-engine.ts'
import { certificateFor } from '../../testbed/ingress/instances.ts'
import { say } from '../services/bed.ts'
import { type OperatorBed, patienceMs, withOperatorBed } from './bed.ts'
import { addImage, buildProgram } from './programs.ts'

const components = ['controller', 'webhook', 'cainjector', 'acmesolver']
const host = 'shop.example.com'
const ports = { acme: 14000, management: 15000, dns: 8053 }

export function tryCertManager(source: string | undefined): Promise<boolean> {
  assert.ok(source, '$CERT_MANAGER must name a checkout of cert-manager')
  const programs = components.map((name) =>
    buildProgram(`cert-manager-${name}`, join(source, 'cmd', name)),
  )
  const flags = '--ingress 0.0.0.0:80 --ingress-tls 0.0.0.0:443 --ingress-processes 1'.split(' ')
  return withOperatorBed(flags, async (bed) => {
    for (const [i, name] of components.entries())
      await addImage(bed, `local/${name}:1`, `cp '${programs[i]}' app`, [
        'ENTRYPOINT ["/app"]',
        'CMD []',
        'USER 1000',
      ])
    const pebble = startPebble(bed)
    await installChart(bed, source, pebble)
    await createSite(bed, pebble)
    await untilServed(bed, pebble)
  })
}

/** Returns its address. Its DNS server resolves every name to the second machine. */
function startPebble(bed: OperatorBed): string {
  const { hostOf } = bed.network.options
  const pem = join(bed.cluster.directory, 'pebble.pem')
  const config = join(bed.cluster.directory, 'pebble.json')
  const pebble = {
    listenAddress: `:${ports.acme}`,
    managementListenAddress: `:${ports.management}`,
    certificate: pem,
    privateKey: pem,
    httpPort: 80,
  }
  writeFileSync(pem, certificateFor('localhost'))
  writeFileSync(config, JSON.stringify({ pebble }))
  const dns = `${hostOf(0)}:${ports.dns}`
  const resolver = `pebble-challtestsrv -defaultIPv4=${hostOf(1)}
    -defaultIPv6= -http01= -https01= -tlsalpn01= -dns01=${dns}`
  bed.spawnOn(0, resolver.split(/\s+/), { stdio: 'ignore' })
  bed.spawnOn(0, ['env', 'PEBBLE_VA_NOSLEEP=1', 'pebble', '-config', config, '-dnsserver', dns], {
    stdio: 'ignore',
  })
  return hostOf(0)
}

async function installChart(bed: OperatorBed, source: string, pebble: string): Promise<void> {
  const imageOf = (name: string): object => ({ image: { repository: `local/${name}`, tag: '1' } })
  const values = {
    ...imageOf('controller'),
    webhook: imageOf('webhook'),
    cainjector: imageOf('cainjector'),
    acmesolver: imageOf('acmesolver'),
    startupapicheck: { enabled: false },
    crds: { enabled: true },
    extraArgs: [`--acme-http01-solver-nameservers=${pebble}:${ports.dns}`],
  }
  const chart = join(source, 'deploy/charts/cert-manager')
  const flags = '-n cert-manager --create-namespace --wait -f -'.split(' ')
  await bed.client('helm', ['install', 'cert-manager', chart, ...flags], JSON.stringify(values))
  say('cert-manager runs')
}

async function createSite(bed: OperatorBed, pebble: string): Promise<void> {
  const acme = {
    server: `https://${pebble}:${ports.acme}/dir`,
    skipTLSVerify: true,
    privateKeySecretRef: { name: 'account' },
    solvers: [{ http01: { ingress: { ingressClassName: 'starling' } } }],
  }
  const issuer = {
    apiVersion: 'cert-manager.io/v1',
    kind: 'ClusterIssuer',
    metadata: { name: 'pebble' },
    spec: { acme },
  }
  await untilSucceeds(() => bed.create(issuer), 'the webhook accepts an issuer', patienceMs)
  const kubectl = (line: string, ...more: string[]): Promise<string> =>
    bed.client('kubectl', ['-n', 'shop', ...line.split(' '), ...more])
  await kubectl(
    `run web --image ${image} --port 80 --expose --command -- sh -c`,
    'echo hello > index.html; exec httpd -f',
  )
  await kubectl(
    `create ingress web --rule ${host}/*=web:80,tls=web --annotation cert-manager.io/cluster-issuer=pebble`,
  )
}

async function untilServed(bed: OperatorBed, pebble: string): Promise<void> {
  await bed.client('kubectl', '-n shop wait secret/web --for create --timeout 5m'.split(' '))
  const root = join(bed.cluster.directory, 'root.pem')
  writeFileSync(root, await bed.curl(0, `https://${pebble}:${ports.management}/roots/0`, '-k'))
  for (const [machine, { name }] of bed.cluster.agents.entries()) {
    const get = (): Promise<string> =>
      bed.curl(machine, `https://${host}/`, '--cacert', root, '--resolve', `${host}:443:127.0.0.1`)
    assert.equal(await untilSucceeds(get, `${name} has the certificate`, patienceMs), 'hello')
    say(`${name} serves the site with Pebble's certificate`)
  }
  const isClean = async (): Promise<void> =>
    assert.deepEqual(await bed.pods('acme.cert-manager.io/http01-solver'), [])
  await untilSucceeds(isClean, 'the solver is gone', patienceMs)
}
