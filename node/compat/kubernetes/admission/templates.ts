/**
 * Pods of a workload are not written as objects, so webhooks on pods review its template. The workload is stored with
 * the template that they have made, and an annotation keeps the one that the client wrote. Clients see only that one.
 */

import { isEqual } from '../../shared/json.ts'
import type { Held, Resource } from '../kinds/resource.ts'
import type { HeldWorkload } from '../kinds/workload-kind.ts'
import { builtInKind } from '../objects/groups.ts'
import {
  type Fields,
  type KubeObject,
  templateIn,
  withMetadata,
  without,
  withTemplate,
} from '../objects/object.ts'
import { reviewNote, writtenTemplate } from '../store/review-note.ts'
import { templateHash, workloadKinds } from '../translate/names.ts'

type Restored = Held & { readonly asStored?: KubeObject }

export function hasTemplate(resource: Pick<Resource, 'apiVersion' | 'kind'>): boolean {
  return resource.kind !== 'Pod' && workloadKinds.includes(builtInKind(resource))
}

/** No client may write the annotation, or it could hide what runs. */
export function withoutReviewNote(object: KubeObject): KubeObject {
  if (object.metadata.annotations?.[reviewNote] === undefined) return object
  const annotations = without(object.metadata.annotations, reviewNote)
  if (Object.keys(annotations).length > 0) return withMetadata(object, { annotations })
  return { ...object, metadata: without(object.metadata, 'annotations') }
}

export function withReviewedTemplate(object: KubeObject, reviewed: Fields): KubeObject {
  const written = templateIn(object)
  if (isEqual(written, reviewed)) return object
  const text = JSON.stringify({ reviewed: templateHash(reviewed), written })
  const annotations = { ...object.metadata.annotations, [reviewNote]: text }
  return withMetadata(withTemplate(object, reviewed), { annotations })
}

/** After `starling rollback` the note is that of a revision. After any other change, clients see what runs. */
function restored(held: Held & Partial<HeldWorkload>): Restored {
  const revisions = held.workload?.content?.revisions ?? []
  const notes = [held.object.metadata, ...revisions].map(({ annotations }) => annotations)
  const object = withoutReviewNote(held.object)
  const written = writtenTemplate(templateIn(object), notes)
  if (written === undefined) return object === held.object ? held : { ...held, object }
  return { ...held, object: withTemplate(object, written), asStored: held.object }
}

/** A write that leaves the template as it is keeps what the webhooks have made of it. */
export function withReviewedPods(resource: Resource): Resource {
  if (!hasTemplate(resource)) return resource
  return {
    ...resource,
    objectsAt: (state, stem) => resource.objectsAt(state, stem).map(restored),
    write(state, object, held: Restored | undefined) {
      const isKept = held?.asStored && isEqual(templateIn(object), templateIn(held.object))
      const stored = isKept ? withReviewedTemplate(object, templateIn(held.asStored!)) : object
      return resource.write!(state, stored, held)
    },
  }
}
