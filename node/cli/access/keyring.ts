/** `keyring` shows and rotates the cluster's key. `nodes` uses this file for what concerns certificates. */
import { Argument, type Command, InvalidArgumentError } from 'commander'
import type { Volume } from '../../api/volumes.ts'
import { named } from '../../base/named.ts'
import type { Client } from '../../client/client.ts'
import { CommandFailure } from '../../client/failure.ts'
import type { Rotated } from '../../features/trust/routes.ts'
import type { Certificate, KeyStatus } from '../../features/trust/status.ts'
import { type CommonOptions, print, printJson, reading } from '../command.ts'
import { isConfirmed } from '../confirm.ts'
import { clockTime, table, zonedTime } from '../text/table.ts'

interface Options extends CommonOptions {
  readonly grace?: string
  readonly yes?: boolean
}

export function addKeyring(program: Command): void {
  reading(program, 'keyring', 'Show or rotate the cluster key, without downtime')
    .addArgument(new Argument('[action]').choices(['rotate']))
    .option('--grace <time>', 'how long the old cluster token and join tokens stay valid')
    .option('-y, --yes', 'rotate without confirmation')
    .act(async (client, action: string | undefined, options: Options) => {
      if (action !== undefined) return await rotate(client, options)
      if (options.grace !== undefined)
        throw new InvalidArgumentError('--grace requires `starling keyring rotate`')
      const status = await client.get<KeyStatus>('/v1/keyring')
      if (options.json) printJson(status)
      else print(showStatus(status))
    })
}

const endings = 'The cluster token and all join tokens expire'

async function rotate(client: Client, options: Options): Promise<void> {
  const { grace, yes } = options
  const effect = `${endings} ${grace === undefined ? 'at once' : `in ${grace}`}. Tokens with a role stay.\n`
  if (!yes && !(await isConfirmed(effect, 'Rotate the key?'))) return
  await askToRotate(client, { grace }, options)
}

export async function revokeNodes(client: Client, nodes: readonly string[], options: Options) {
  if (nodes.length === 0)
    throw new InvalidArgumentError('name the node: starling nodes revoke NODE')
  const question = `Revoke ${named(nodes)}?`
  if (!options.yes && !(await isConfirmed(await effectOf(client, nodes), question))) return
  await askToRotate(client, { revoke: nodes }, options)
}

async function effectOf(client: Client, nodes: readonly string[]): Promise<string> {
  const isThere = ({ node, nodeId }: Volume) =>
    nodes.some((each) => each === node || nodeId.endsWith(each))
  const lost = (await client.list<Volume>('/v1/volumes')).filter(isThere)
  const volumes = named(lost.map(({ job, name }) => `${name} of ${job}`))
  return lines([
    `This removes ${named(nodes)} permanently; \`starling drain --move-volumes\` moves the work first.`,
    lost.length > 0 && `The cluster loses these volumes: ${volumes}`,
    `The cluster is locked and gets a new key. ${endings} at once, and tokens with a role stay.`,
  ])
}

async function askToRotate(client: Client, body: object, { json }: Options): Promise<void> {
  const rotated = await client.post<Rotated>('/v1/keyring/rotate', body)
  if (json) printJson(rotated)
  else print(showRevoked(rotated) + showStatus(rotated.status) + afterRotation)
  if (rotated.status.unfinished.length > 0)
    throw new CommandFailure('the rotation continues; check the logs of those nodes')
}

const afterRotation =
  'Save cluster.key from the data directory of a node with your backups. ' +
  'There, `starling token` prints the new token.\n'

function showRevoked({ revoked, certifiedByThem, tokensOfThem }: Rotated): string {
  if (revoked.length === 0) return ''
  return lines([
    `revoked: ${revoked.join(', ')}`,
    'If somebody else has had such a machine, change the secrets, and give clients the new `starling authority`.',
    certifiedByThem.length > 0 &&
      `Make sure that you know these nodes, which were certified there: ${certifiedByThem.join(', ')}`,
    tokensOfThem.length > 0 &&
      `Make sure that you know these tokens, which were made there: ${tokensOfThem.join(', ')}`,
  ])
}

/** People are told so many rotations before their oldest kubeconfigs stop working. */
const warnedRotations = 3

function authorityWarning({ rotationsLeft }: KeyStatus): string | false {
  const when =
    rotationsLeft === 0
      ? 'The next rotation or revocation'
      : `After ${rotationsLeft} more, a rotation or revocation`
  return (
    rotationsLeft <= warnedRotations &&
    `${when} breaks the oldest kubeconfigs and files of \`starling authority\`. Hand out new ones before that.`
  )
}

function showStatus(status: KeyStatus): string {
  const { cluster, key, isLocked, graceUntil, unfinished, absent, unsaved = [] } = status
  return lines([
    `cluster ${cluster} has the key ${key}`,
    lockText(isLocked),
    authorityWarning(status),
    graceUntil !== undefined && `The previous key is valid until ${zonedTime(graceUntil)}.`,
    unfinished.length > 0 && `The rotation is not complete on ${named(unfinished)}.`,
    unsaved.length > 0 &&
      `These nodes cannot write the key to their disks, and would start with the old one: ${named(unsaved)}`,
    absent.length > 0 &&
      `These nodes are away, and fetch the key on their return: ${named(absent)}`,
  ])
}

export async function lockCluster(client: Client, isLocked: boolean, { json }: Options) {
  const answer = await client.put('/v1/keyring/lock', { isLocked })
  if (json) printJson(answer)
  else print(`${lockText(isLocked)}\n`)
}

function lockText(isLocked: boolean): string {
  return isLocked
    ? 'The cluster is locked: a machine needs a certificate, which it gets through `starling join-command`.'
    : 'The cluster is not locked: any machine with the cluster key can join. ' +
        'Run `starling nodes lock` to require certificates.'
}

export async function showCertificates(client: Client, { json }: Options): Promise<void> {
  const items = await client.list<Certificate>('/v1/certificates')
  if (json) return printJson({ items })
  const rows = items.map(({ node, state, issuer, issuedAt, nodeId }) => [
    ...[node, state, issuer ?? '-'],
    ...[issuedAt === undefined ? '-' : clockTime(issuedAt), nodeId],
  ])
  print(table(['NODE', 'CERTIFICATE', 'ISSUER', 'ISSUED', 'ID'], rows))
}

function lines(all: readonly (string | false)[]): string {
  return all.flatMap((line) => (line === false ? [] : `${line}\n`)).join('')
}
