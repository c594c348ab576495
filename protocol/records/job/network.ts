/** The rules that say who may connect to a job, and where it may connect. Jobs and network policies both have them. */
import {
  choice,
  described,
  dictionary,
  type Infer,
  integer,
  join,
  list,
  object,
  optional,
  refine,
  text,
} from '../../base/schema.ts'
import { idProblem, shortName } from './job-id.ts'

/** As the `folder` of a peer, it stands for all jobs of the cluster. */
export const anyFolder = '*'

const labelValue = text({ max: 256 })

const requirementSchema = refine(
  object({
    key: described('The name of the label.', text({ min: 1, max: 317 }), 'tier'),
    operator: described(
      'The comparison.',
      choice({
        in: 'the label has one of the `values`',
        'not-in': 'the label is missing, or has none of the `values`',
        exists: 'the label is set',
        absent: 'the label is not set',
      }),
      'in',
    ),
    values: described('For `in` and `not-in`.', optional(list(labelValue, 64, 1)), ['web', 'api']),
  }),
  ({ operator, values }, path, complain) => {
    const takesValues = operator === 'in' || operator === 'not-in'
    if (takesValues !== (values !== undefined))
      complain(join(path, 'values'), `must be ${takesValues ? 'set' : 'left out'} for ${operator}`)
  },
)

export const requirementsSchema = list(requirementSchema, 64)
export type Requirement = Infer<typeof requirementSchema>

const octet = '(25[0-5]|2[0-4]\\d|1\\d\\d|[1-9]?\\d)'

const cidrSchema = text({
  max: 18,
  pattern: new RegExp(`^${octet}(\\.${octet}){3}/(3[0-2]|[12]?\\d)$`),
  hint: 'must be an IPv4 range such as 192.0.2.0/24',
})

export const folderPatternSchema = refine(text({ min: 1, max: 128 }), (folder, path, complain) => {
  if (folder !== anyFolder && idProblem(folder, 'folder') !== undefined)
    complain(path, `must be a folder such as shop/eu, or ${anyFolder} for all jobs`)
})

const peerSchema = refine(
  object({
    folder: described(
      "Jobs in this folder or its subfolders. `*` is all jobs. Default: the job's own folder, without subfolders.",
      optional(folderPatternSchema),
      'monitoring',
    ),
    folderMatch: described(
      'Jobs in the folders whose Kubernetes namespace labels meet all of these conditions.',
      optional(requirementsSchema),
      [{ key: 'team', operator: 'exists' }],
    ),
    labels: described('Only jobs with all of these labels.', optional(dictionary(labelValue, 64)), {
      tier: 'web',
    }),
    match: described(
      'Only jobs whose labels meet all of these conditions.',
      optional(requirementsSchema),
      [{ key: 'tier', operator: 'in', values: ['web', 'api'] }],
    ),
    cidr: described(
      'A range of IPv4 addresses, instead of jobs.',
      optional(cidrSchema),
      '0.0.0.0/0',
    ),
    except: described('Ranges to leave out of `cidr`.', optional(list(cidrSchema, 32)), [
      '10.0.0.0/8',
    ]),
  }),
  ({ cidr, except, ...ofJobs }, path, complain) => {
    if (cidr === undefined && except !== undefined) complain(join(path, 'except'), 'needs a cidr')
    for (const field of cidr === undefined ? [] : Object.keys(ofJobs))
      complain(join(path, field), 'cannot be used with cidr: write two peers')
  },
)

export type Peer = Infer<typeof peerSchema>

const portNumber = integer(1, 65_535)

const portRangeSchema = refine(
  object({
    port: described(
      'The port number on which the called program listens. Default: all ports.',
      optional(portNumber),
      5432,
    ),
    endPort: described('Makes a range from `port` to this one.', optional(portNumber), 5439),
    name: described(
      'A port name of the called job, instead of a number.',
      optional(shortName),
      'db',
    ),
    protocol: described(
      'The transport protocol. Default: `tcp`.',
      optional(choice({ tcp: 'TCP connections', udp: 'UDP datagrams' })),
      'udp',
    ),
  }),
  ({ port, endPort, name }, path, complain) => {
    if (name !== undefined && port !== undefined)
      complain(join(path, 'name'), 'cannot be used with port: leave one out')
    if (endPort !== undefined && endPort < (port ?? Infinity))
      complain(join(path, 'endPort'), 'needs a port that is not above it')
  },
)

export type PortRange = Infer<typeof portRangeSchema>

const ruleSchema = object({
  peers: described(
    'The other ends that the rule allows. Default: everybody, also outside the cluster.',
    optional(list(peerSchema, 64, 1)),
    [{ labels: { tier: 'web' } }],
  ),
  ports: described(
    'The destination ports that the rule allows. Default: all ports and protocols.',
    optional(list(portRangeSchema, 64, 1)),
    [{ port: 5432 }],
  ),
})

export type Rule = Infer<typeof ruleSchema>

/** Each pair of a peer and a port is a rule in the firewall of many nodes. */
const pairsMax = 1024

const rulesSchema = refine(list(ruleSchema, 64), (rules, path, complain) => {
  const pairsOf = ({ peers, ports }: Rule): number => (peers?.length ?? 1) * (ports?.length ?? 1)
  if (rules.reduce((sum, rule) => sum + pairsOf(rule), 0) > pairsMax)
    complain(
      path,
      `must have at most ${pairsMax} pairs of a peer and a port: use port ranges or wider peers`,
    )
})

export const ruleFields = {
  ingress: described(
    'Allows only incoming connections that match one of these rules. An empty list allows none. Health checks and ' +
      'the ingress are always allowed.',
    optional(rulesSchema),
    [{ peers: [{ labels: { tier: 'web' } }], ports: [{ port: 5432 }] }],
  ),
  egress: described(
    "Allows only outgoing connections that match one of these rules. An empty list allows none. The cluster's DNS " +
      'is always allowed.',
    optional(rulesSchema),
    [{ peers: [{ folder: 'shop' }] }],
  ),
}

export const networkRulesSchema = object(ruleFields)
export type NetworkRules = Infer<typeof networkRulesSchema>
