/** Opens the data directory of an agent: its journal, the cluster's key, its roster, and its identity. */
import { existsSync } from 'node:fs'
import { join } from 'node:path'
import type { MemberId } from '../../protocol/base/id.ts'
import type { StoreWrite } from '../../protocol/contract/effect.ts'
import { kinds } from '../../protocol/records/kinds.ts'
import type { NodeBody } from '../../protocol/records/node.ts'
import { journaledRecords } from '../../protocol/replication/journaled-records.ts'
import { makeDirectory } from '../base/directory.ts'
import { AgentError, type ErrorCode } from '../base/errors.ts'
import type { Handover } from '../cluster/identity/handover.ts'
import { type Identity, loadIdentity } from '../cluster/identity/identity.ts'
import { type Keyring, newKeyring, readKeyring, writeKeyring } from '../cluster/identity/keyring.ts'
import { LiveKeyring, ownKeyFile } from '../cluster/identity/live-keyring.ts'
import { requireOwnCluster } from '../cluster/identity/own-cluster.ts'
import { Roster } from '../cluster/identity/roster.ts'
import type { Salvage } from '../cluster/storage/database.ts'
import { type Journal, openJournal } from '../cluster/storage/journal.ts'
import { salvaged } from '../cluster/storage/salvage.ts'
import { SetAside } from '../cluster/storage/set-aside.ts'
import { StoreFailure } from '../cluster/storage/store.ts'
import { detectCopy } from './copied-directory.ts'
import { type Inherited, readFormat } from './formats/data-format.ts'
import { openFormat } from './formats/open-format.ts'
import { UnreadableRecords } from './formats/unreadable-records.ts'

export interface DataDirectorySettings {
  readonly data: string
  /** The key file, if it is not in the data directory. */
  readonly key: string | undefined
  readonly join: readonly string[]
  readonly joinToken?: { readonly cluster: string } | undefined
}

/** Gets the cluster's key from another agent, for the node with this identity. */
export type FetchKey = (identity: Identity) => Promise<Handover>

export interface DataDirectory {
  readonly journal: Journal
  readonly entries: readonly StoreWrite[]
  readonly identity: Identity
  readonly keyring: LiveKeyring
  readonly roster: Roster
  readonly setAside: SetAside
  readonly unreadable: UnreadableRecords
  /** Undefined unless the directory once had format 1. */
  readonly inherited: Inherited | undefined
  /** Name for the control groups of its tasks. */
  readonly groups: string
  /** It has just joined, and the agent that admitted it could not dial it. */
  readonly needsRelay: boolean
}

const codes: { readonly [storeCode: string]: ErrorCode } = {
  locked: 'data-locked',
  'disk-full': 'disk-full',
  corrupt: 'journal-corrupt',
}

/** Checks the format first, and then opens the journal, which locks the whole directory. */
export async function openDataDirectory(
  settings: DataDirectorySettings,
  fetchKey?: FetchKey,
): Promise<DataDirectory> {
  const stated = await readFormat(settings.data)
  const journal = await openLocked(settings)
  try {
    const entries: StoreWrite[] = []
    for await (const entry of journal.entries()) entries.push(entry)
    const file = settings.key ?? ownKeyFile(settings.data)
    if (entries.length > 0) requireIdentity(settings.data)
    const roster = await Roster.read(settings.data)
    const { keyring: given, needsRelay = false } = await findKeyring(
      file,
      { ...settings, roster },
      fetchKey,
    )
    await requireOwnCluster(settings.data, { cluster: given.cluster, keyFile: file })
    const keyring = await LiveKeyring.open(given, { directory: settings.data, file })
    const identity = await loadIdentity(settings.data)
    roster.noteJournaled(journaledCertificates(entries))
    const groups = await detectCopy(settings.data, identity.self)
    const setAside = new SetAside(settings.data)
    const unreadable = new UnreadableRecords(entries)
    const own = { data: settings.data, key: settings.key }
    const inherited = await openFormat(stated, { self: identity.self, entries, own })
    return {
      journal,
      entries,
      keyring,
      roster,
      identity,
      groups,
      setAside,
      inherited,
      unreadable,
      needsRelay,
    }
  } catch (error) {
    await journal.close()
    throw agentError(settings.data, error)
  }
}

/** The others would refuse a node with a new identity and the old journal, and it would run all their jobs. */
function requireIdentity(directory: string): void {
  const file = join(directory, 'identity.key')
  if (existsSync(file)) return
  throw new AgentError(
    'data-unusable',
    `${file} is missing, though this node has run before: restore it. To start as a new node, ` +
      `remove ${join(directory, 'journal')}, too, and give it a new --join-token`,
  )
}

export function revokedError(directory: string): AgentError {
  return new AgentError(
    'revoked',
    `this node was revoked. To add its machine again, save what you need of ${directory}, ` +
      'empty it, and start the agent with a new command from `starling join-command`',
  )
}

async function openLocked({ data: directory }: DataDirectorySettings): Promise<Journal> {
  const salvage: Salvage = async (found) => {
    requireIdentity(directory)
    return salvaged(found, { ...(await loadIdentity(directory)), now: Date.now() })
  }
  try {
    await makeDirectory(directory, 0o700)
    // Both are written after the journal was first opened.
    const hasRun = ['cluster', 'identity.key'].every((name) => existsSync(join(directory, name)))
    return await openJournal(directory, salvage, hasRun)
  } catch (error) {
    throw agentError(directory, error)
  }
}

function agentError(directory: string, error: unknown): unknown {
  if (error instanceof AgentError) return error
  const { code: storeCode, message } = error as { code?: string; message: string }
  const code = (error instanceof StoreFailure && codes[error.code]) || fullDisk(storeCode)
  if (code === 'data-locked') return new AgentError(code, message, error)
  return new AgentError(code, `the data directory ${directory} cannot be used: ${message}`, error)
}

function fullDisk(code: string | undefined): ErrorCode {
  return code === 'ENOSPC' ? 'disk-full' : 'data-unusable'
}

async function findKeyring(
  file: string,
  settings: DataDirectorySettings & { readonly roster: Roster },
  fetchKey: FetchKey | undefined,
): Promise<Pick<Handover, 'keyring' | 'needsRelay'>> {
  const found = await readKeyring(file)
  if (found === undefined) {
    const {
      keyring,
      roster = {},
      needsRelay,
    } = fetchKey
      ? await fetchKey(await loadIdentity(settings.data))
      : { keyring: firstKeyring(file, settings), roster: { isLocked: true }, needsRelay: false }
    // The roster comes first, because an agent with the key and without it would admit too many.
    if (settings.roster.learn(roster)) await settings.roster.save()
    await writeKeyring(file, keyring)
    return { keyring, needsRelay }
  }
  const wanted = settings.joinToken?.cluster ?? found.cluster
  if (wanted === found.cluster) return { keyring: found }
  throw new AgentError(
    'other-cluster',
    `the join token is for cluster ${wanted}, but this machine has the key of cluster ${found.cluster} in ` +
      `${file}. To leave that cluster permanently, remove the key file and the data directory ${settings.data}`,
  )
}

/** Makes the key of a new cluster, which is locked from its start. A machine that joins others needs theirs. */
function firstKeyring(file: string, settings: DataDirectorySettings): Keyring {
  const isNamed = settings.key !== undefined
  if (settings.join.length > 0)
    throw new AgentError(
      'key-missing',
      `there is no key file ${file}: to join others this node needs their key. ` +
        'Start it with the command that `starling join-command` prints on one of them. ' +
        `If their cluster is not locked, you can also copy its key file${isNamed ? '' : ' and use --key'}`,
    )
  if (isNamed)
    throw new AgentError(
      'key-missing',
      `there is no key file ${file}; \`starling init ${file}\` creates one for a new cluster`,
    )
  if (existsSync(join(settings.data, 'cluster')))
    throw new AgentError(
      'key-missing',
      `${file} is missing, though this node has been in a cluster: copy it from another node, or from your backup`,
    )
  return newKeyring()
}

/** Addresses of other members that are tried besides the join addresses. */
const rememberedMax = 16

/**
 * Addresses from the journal. `remembered` are those of other members: after a long absence, nobody else may try to
 * reach this node. `former` are those of this node: an agent that has the same identity and answers there now is
 * another one. `relays` are those that this node had.
 */
export function journaledAddresses(
  entries: readonly StoreWrite[],
  self: MemberId,
): { remembered: string[]; former: string[]; relays: readonly MemberId[] | undefined } {
  const nodes = journaledNodes(entries)
  const best = (isOwn: boolean) =>
    nodes
      // The private address of a node behind NAT may be a stranger's here.
      .filter(({ member, relays }) => (member === self ? isOwn : !isOwn && relays === undefined))
      .flatMap(({ addresses }) => addresses.slice(0, 1))
  const relays = nodes.find(({ member }) => member === self)?.relays
  return { remembered: best(false).slice(0, rememberedMax), former: best(true), relays }
}

/** Returns what the node's own record said when the last agent ended. */
export function storedNode({ identity, entries }: DataDirectory): NodeBody | undefined {
  const key = kinds.node.key(identity.self)
  const records = journaledRecords(entries.filter((entry) => entry.key.includes(key)))
  const own = [...records].filter((record) => record.key === key)
  const [newest] = own.sort((a, b) => b.stamp - a.stamp)
  return newest && kinds.node.read(newest.body)
}

export function knowsOtherNodes({ identity, entries }: DataDirectory): boolean {
  const { node } = kinds
  const records = journaledRecords(entries.filter(({ key }) => key.includes(node.prefix)))
  return [...records].some(({ key }) => node.isKindOf(key) && key !== node.key(identity.self))
}

function journaledCertificates(entries: readonly StoreWrite[]): MemberId[] {
  const { certificate } = kinds
  const records = journaledRecords(entries.filter(({ key }) => key.includes(certificate.prefix)))
  return [...records].flatMap(({ key, body }) =>
    certificate.isKindOf(key) && body !== null ? certificate.idsOf(key) : [],
  )
}

function journaledNodes(entries: readonly StoreWrite[]): (NodeBody & { member: MemberId })[] {
  // Checking a record takes time, and most entries are of other kinds.
  const records = journaledRecords(entries.filter(({ key }) => key.includes('/node/')))
  return [...records].flatMap(({ key, author, body }) => {
    const node = kinds.node.isKindOf(key) ? kinds.node.read(body) : undefined
    return node === undefined ? [] : [{ ...node, member: author }]
  })
}
