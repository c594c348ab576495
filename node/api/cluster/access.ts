/** What a client needs to reach the API of any agent with TLS: whom to trust, and where the agents are. */
import { hostname } from 'node:os'
import { isPresent } from '../../../protocol/base/member-state.ts'
import { type Infer, integer, list, object, text } from '../../../protocol/base/schema.ts'
import { rangeOf } from '../../../protocol/discovery/address-range.ts'
import { authorityCertificate, serverCredentials } from '../../cluster/identity/authority.ts'
import { keyName } from '../../cluster/identity/cluster-key.ts'
import { formerMax, type Keyring } from '../../cluster/identity/keyring.ts'
import type { MachineAddresses } from '../../cluster/machine/addresses.ts'
import { hostName } from '../../http/auth.ts'
import { type Route, route } from '../../http/route.ts'
import type { Credentials } from '../../http/tls.ts'
import type { Backend } from '../backend.ts'

/** Every agent is certified for this name, so a client may go on with any of them. */
const apiName = 'api.starling'
const forPods = ['', '.default', '.default.svc', '.default.svc.cluster.local'].map(
  (rest) => `kubernetes${rest}`,
)
/** A client tries one address after the other, and so many do not fail together. */
const agentsTold = 32

const anyText = text({ max: 4096 })
const accessSchema = object({
  cluster: anyText,
  /** The certificate of the cluster's authority, in PEM. */
  authority: anyText,
  name: anyText,
  /** The URL of the agent that has answered. */
  api: anyText,
  /** Agents whose API other machines reach. */
  agents: list(object({ node: anyText, host: anyText, port: integer(1, 65_535) }), agentsTold),
})

export type ApiAccess = Infer<typeof accessSchema>

type Source = Pick<Backend, 'view' | 'api'>

export function accessRoute(backend: Source, keyring: Keyring): Route {
  return route({
    method: 'GET',
    path: '/v1/cluster/access',
    need: { role: 'none', subject: 'shared' },
    summary: 'Get the CA certificate, the common name and the addresses of the agents',
    answers: { 200: { shape: { name: 'Access', schema: accessSchema } } },
    handle(): ApiAccess {
      const { cluster, keys } = keyring
      const authority = authorityCertificate(keys[0])
      return { cluster, authority, name: apiName, api: backend.api(), agents: agentsOf(backend) }
    },
  })
}

function agentsOf(backend: Source): ApiAccess['agents'] {
  const present = backend
    .view()
    .nodeBriefs()
    .filter(({ state }) => isPresent(state))
  const open = present.flatMap(({ body }) =>
    body?.apiPort ? [{ node: body.name, host: body.host, port: body.apiPort }] : [],
  )
  return open.slice(0, agentsTold)
}

/**
 * Certifies this agent for the common name, and for the names and addresses that its machine has now. The authorities
 * of former keys are in the chain, so that a rotation breaks no client.
 */
export async function credentialsOf(
  backend: Source,
  { keys, former }: Keyring,
  machine: Pick<MachineAddresses, 'all' | 'advertised'>,
): Promise<Credentials> {
  const advertised = hostName(new URL(backend.api()).host)
  const own = backend.view().node(backend.view().self)?.body
  const names = [apiName, ...forPods, rangeOf(own ?? {}).api, 'localhost', advertised, hostname()]
  // Clients refuse a whole certificate for one name that is not ASCII.
  const hosts = [...names, machine.advertised, ...machine.all].filter((host) =>
    /^[\w.:-]+$/.test(host),
  )
  const accepted = keys.map(keyName)
  const earlier = former.slice(0, formerMax).filter((key) => !accepted.includes(keyName(key)))
  return serverCredentials([...keys, ...earlier], [...new Set(hosts)].slice(0, hostsCertified))
}

/** A handshake carries all of them: 256 × 18 bytes. */
const hostsCertified = 256
