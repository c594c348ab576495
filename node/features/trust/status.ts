/** Describes the keys, the lock and the certificates of the cluster for its admins. */

import { limits } from '../../../protocol/base/limits.ts'
import { isPresent } from '../../../protocol/base/member-state.ts'
import {
  boolean,
  type Infer,
  list,
  literal,
  object,
  optional,
} from '../../../protocol/base/schema.ts'
import type { ClusterView, NodeView } from '../../../protocol/contract/view.ts'
import { nodeConditions } from '../../../protocol/records/node-conditions.ts'
import { nodeNames } from '../../api/find.ts'
import { anyText, memberId, whole } from '../../api/shapes.ts'
import { conditionsOfNode } from '../../base/conditions.ts'
import { keyName } from '../../cluster/identity/cluster-key.ts'
import { formerMax } from '../../cluster/identity/keyring.ts'
import type { DataDirectory } from '../../data/data-directory.ts'
import { hasRotated } from './key-steps.ts'

type Held = Pick<DataDirectory, 'keyring' | 'roster'>

const names = list(anyText, limits.members)

export const keyStatusSchema = object({
  cluster: anyText,
  /** Machines need a certificate besides the key. */
  isLocked: boolean(),
  /** This is the name of the newest key. */
  key: anyText,
  /** The cluster's token and the join tokens of earlier keys count until then. */
  graceUntil: optional(whole),
  /** After so many more rotations, each further one breaks the clients that trust the oldest authority. */
  rotationsLeft: whole,
  /** These present nodes have not taken all steps of the rotation yet. */
  unfinished: names,
  /** These nodes are not present, and fetch the key when they are back. */
  absent: names,
  /** These nodes have the key or the revocations only in memory, as when a disk is full. */
  unsaved: names,
})

export type KeyStatus = Infer<typeof keyStatusSchema>

export function keyStatus(view: ClusterView, { keyring, roster }: Held): KeyStatus {
  const { key = keyName(keyring.keys[0]), graceUntil = 0 } = roster.rotation ?? {}
  const hasGrace = view.time() < graceUntil
  const behind = view
    .nodes()
    .filter(({ id, body }) => !roster.isRevoked(id) && !hasRotated(body?.keys, key, hasGrace))
  const namesOf = (isHere: boolean) =>
    behind
      .filter(({ state }) => isPresent(state) === isHere)
      .map(({ id, body }) => body?.name ?? id)
  return {
    ...{ cluster: keyring.cluster, isLocked: roster.isLocked, key },
    rotationsLeft: Math.max(0, formerMax - keyring.former.length),
    ...(hasGrace && { graceUntil }),
    ...{ unfinished: namesOf(true), absent: namesOf(false) },
    unsaved: view
      .nodes()
      .filter((node) => !roster.isRevoked(node.id) && hasUnsavedKey(node))
      .map(({ id, body }) => body?.name ?? id),
  }
}

function hasUnsavedKey(node: NodeView): boolean {
  return conditionsOfNode(node).some(({ code }) => code === nodeConditions.keyUnsaved.code)
}

export const certificateSchema = object({
  nodeId: memberId,
  node: anyText,
  /**
   * `none` is a node that has joined an unlocked cluster with its key, or has founded the cluster and is still alone.
   * `unused` is a certificate whose node the cluster does not list.
   */
  state: literal('valid', 'unused', 'none', 'revoked'),
  issuer: optional(anyText),
  issuerId: optional(memberId),
  issuedAt: optional(whole),
})

export type Certificate = Infer<typeof certificateSchema>

/** Returns one entry for each node that is listed, certified or revoked. */
export function listCertificates(view: ClusterView, { roster }: Held): Certificate[] {
  const all = new Map<string, Certificate>()
  const nameOf = nodeNames(view)
  for (const { id } of view.nodes()) all.set(id, { nodeId: id, node: nameOf(id), state: 'none' })
  for (const { member, name, issuer, issuedAt } of view.certificates()) {
    const listed = all.get(member)
    const issue = { issuer: nameOf(issuer), issuerId: issuer, issuedAt }
    const state = listed === undefined ? 'unused' : 'valid'
    all.set(member, { nodeId: member, node: listed?.node ?? name, state, ...issue })
  }
  for (const { member, name } of roster.revoked)
    all.set(member, { nodeId: member, node: name, state: 'revoked' })
  return [...all.values()]
}
