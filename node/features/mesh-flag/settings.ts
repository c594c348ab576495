/** The agent's settings that switch the mesh on in a new cluster. */
import { rangeProblem } from '../../../protocol/mesh/range.ts'
import { meshDefaults, type TunnelKind, tunnelKinds } from '../../../protocol/records/mesh.ts'
import { type AgentError, invalidSetting } from '../../base/errors.ts'
import type { Given } from '../../base/given.ts'

export interface MeshWish {
  readonly cidr: string | undefined
  readonly tunnel: TunnelKind
}

export const meshSettings = {
  mesh: {
    value: 'on|off',
    isSwitch: true,
    help: 'switch the mesh on, unless the cluster has had one before',
    fallback: 'off',
  },
  'mesh-cidr': {
    value: 'RANGE',
    help: 'the range for --mesh',
    fallback: `${meshDefaults.cidr} if that is free`,
  },
  'mesh-tunnel': {
    value: tunnelKinds.join('|'),
    help: 'the tunnel for --mesh',
    fallback: meshDefaults.tunnel,
  },
} as const

/** Returns undefined without `--mesh`. Throws an AgentError `setting-invalid`. */
export function readMeshWish(
  given: (name: keyof typeof meshSettings) => Given | undefined,
): MeshWish | undefined {
  const [mesh, cidr, tunnel] = [given('mesh'), given('mesh-cidr'), given('mesh-tunnel')]
  if (mesh !== undefined && !['on', 'true', 'off', 'false'].includes(mesh.text))
    throw invalid(mesh, `on or off is expected, not ${mesh.text}`)
  if (mesh === undefined && (cidr ?? tunnel)) throw invalid((cidr ?? tunnel)!, 'it needs --mesh')
  const problem = cidr && rangeProblem(cidr.text)
  if (cidr && problem) throw invalid(cidr, problem)
  const kind = tunnelKinds.find((each) => each === (tunnel?.text ?? meshDefaults.tunnel))
  if (kind === undefined)
    throw invalid(tunnel!, `one of ${tunnelKinds.join(', ')} is expected, not ${tunnel!.text}`)
  const isOn = mesh?.text === 'on' || mesh?.text === 'true'
  return isOn ? { cidr: cidr?.text, tunnel: kind } : undefined
}

function invalid({ from }: Given, why: string): AgentError {
  return invalidSetting(`${from}: ${why}`)
}
