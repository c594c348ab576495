/** Creates, replaces and patches objects. All of that ends in `save`, which decides by one state what is written. */

import { randomInt } from 'node:crypto'
import { Slices } from '../../../base/slices.ts'
import { checkedView } from '../../../cluster/checked-view.ts'
import type { Json } from '../../shared/json.ts'
import { planWrite, writtenPartOf } from '../kinds/deletion.ts'
import type { Held } from '../kinds/resource.ts'
import { type KubeObject, withMetadata } from '../objects/object.ts'
import { alreadyExists, invalid, notAllowed, notFound } from '../objects/refusals.ts'
import { applyObject } from '../patch/apply.ts'
import { isSameButForTimes } from '../patch/owners.ts'
import { patchObject } from '../patch/patch.ts'
import type { State } from '../store/state.ts'
import type { Plan } from '../store/submit.ts'
import { authorizeWrite } from './authorize.ts'
import { bodyOf, type Call, isApply, isDryRun, isSet, objectIn, typeOf } from './call.ts'
import { writeObject } from './commit.ts'
import {
  type Change,
  type Draft,
  draftOf,
  requireNamespace,
  validated,
  wantedBy,
  writerOf,
} from './draft.ts'
import { findWritten, shown } from './read.ts'
import { isReviewed, type Projection, reviewWrite } from './review.ts'
import { withAccountToken } from './token-secrets.ts'

export function create(call: Call): Promise<KubeObject> {
  const body = objectIn(call)
  const { name: given, generateName } = body.metadata ?? {}
  const name = given || (generateName && `${String(generateName).slice(0, 58)}${randomSuffix()}`)
  if (!name)
    throw invalid(call.resource, '', [
      { path: 'metadata.name', message: 'Required value: name or generateName is required' },
    ])
  return save({ ...call, name }, (live) => {
    if (live !== undefined) throw alreadyExists(call.resource, name)
    return withMetadata(body as KubeObject, { name })
  })
}

/** The suffix has no vowels, so that it never spells a word. */
function randomSuffix(): string {
  const signs = 'bcdfghjklmnpqrstvwxz2456789'
  return Array.from({ length: 5 }, () => signs[randomInt(signs.length)]).join('')
}

export function replace(call: Call): Promise<KubeObject> {
  const body = objectIn(call)
  return change(call, () => body)
}

export function patch(call: Call): Promise<KubeObject> {
  const body = bodyOf(call)
  if (!isApply(call))
    return change(call, (live) => patchObject(call.resource, live, body, typeOf(call)))
  if (!call.query.get('fieldManager'))
    throw invalid({ apiVersion: 'meta.k8s.io/v1', kind: 'PatchOptions' }, '', [
      { path: 'fieldManager', message: 'Required value: is required for apply patch' },
    ])
  const force = isSet(call, 'force')
  return save(call, (live, state) =>
    applyObject(call.resource, live, objectIn(call), { ...writerOf(call, state), force }),
  )
}

/** Changes an object that has to be there. */
export function change(
  call: Call,
  changed: (live: KubeObject) => Json,
  projection?: Projection,
): Promise<KubeObject> {
  const wanted: Change = (live) => {
    if (live === undefined) throw notFound(call.resource, call.name!)
    return changed(live)
  }
  return save(call, wanted, projection)
}

/** Creates or changes an object. */
export function save(call: Call, wanted: Change, projection?: Projection): Promise<KubeObject> {
  const { resource, store } = call
  if (resource.write === undefined)
    throw notAllowed(`${resource.plural} are computed from the jobs, and cannot be written`)
  const isSlow = resource.check !== undefined || isReviewed(store.state(), call)
  return writeObject<KubeObject, Draft>(call, {
    isDryRun: isDryRun(call),
    isOptimistic: true,
    review: isSlow ? (held) => reviewInSteps(call, wanted, held, projection) : undefined,
    decide(state, held, reviewed) {
      if (reviewed !== undefined && held === undefined) requireNamespace(call, state)
      const draft =
        reviewed ?? validated(call, draftOf(call, state, wantedBy(call, state, wanted, held), held))
      const { object, warnings } = withAccountToken(call, state, draft)
      const plan = planOf(call, state, object, held)
      const answer = () => answerOf(call, object, held)
      return { plan, warnings: [...warnings, ...(plan.warnings ?? [])], answer }
    },
  })
}

/** Each step may take 30 ms for a large CustomResourceDefinition, and helm writes many of those at once. */
async function reviewInSteps(
  call: Call,
  wanted: Change,
  held: Held | undefined,
  projection: Projection | undefined,
): Promise<Draft> {
  const slices = new Slices()
  await slices.pause()
  const given = wantedBy(call, call.store.state(), wanted, held)
  await slices.pauseIfDue()
  const first = draftOf(call, call.store.state(), given, held)
  await slices.pauseIfDue()
  const draft = await reviewWrite(call, first, held, projection)
  await call.resource.prepareWrite?.(checkedView(call.backend), draft.object)
  await slices.pauseIfDue()
  return draft
}

function planOf(call: Call, state: State, object: KubeObject, held: Held | undefined): Plan {
  const { resource } = call
  const isSame =
    held !== undefined &&
    !resource.isOutOfForce?.(held.object) &&
    isSameButForTimes(object, writtenPartOf(resource, held))
  if (isSame) return {}
  if (call.subresource === 'status' && resource.writeStatus !== undefined)
    return resource.writeStatus(state, object, held!)
  const plan = planWrite(state, resource, object, held)
  authorizeWrite(call, state, object, plan)
  return plan
}

async function answerOf(
  call: Call,
  object: KubeObject,
  held: Held | undefined,
): Promise<KubeObject> {
  if (held === undefined) call.reply.code(201)
  const written = isDryRun(call) ? undefined : await findWritten(call)
  if (written !== undefined)
    return (held && call.resource.asAnswered?.(shown(written), held.object)) ?? shown(written)
  return held === undefined ? object : shown({ ...held, object: { ...statusOf(held), ...object } })
}

function statusOf({ object: { status } }: Held): object {
  return status === undefined ? {} : { status }
}
