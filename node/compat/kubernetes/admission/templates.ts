/**
 * Pods of a workload are not written as objects, so webhooks on pods review its template. The workload is stored with
 * the template that they have made, and an annotation keeps the one that the client wrote. Clients see only that one.
 */
import { isEqual } from '../../shared/json.ts'
import type { Held, Resource } from '../kinds/resource.ts'
import { builtInKind } from '../objects/groups.ts'
import {
  type Fields,
  type KubeObject,
  templateIn,
  withMetadata,
  without,
  withTemplate,
} from '../objects/object.ts'
import { templateHash, workloadKinds } from '../translate/names.ts'

const note = 'starling/template-before-webhooks'

type Restored = Held & { readonly asStored?: KubeObject }

export function hasTemplate(resource: Pick<Resource, 'apiVersion' | 'kind'>): boolean {
  return resource.kind !== 'Pod' && workloadKinds.includes(builtInKind(resource))
}

/** No client may write the annotation, or it could hide what runs. */
export function withoutReviewNote(object: KubeObject): KubeObject {
  if (object.metadata.annotations?.[note] === undefined) return object
  const annotations = without(object.metadata.annotations, note)
  if (Object.keys(annotations).length > 0) return withMetadata(object, { annotations })
  return { ...object, metadata: without(object.metadata, 'annotations') }
}

export function withReviewedTemplate(object: KubeObject, reviewed: Fields): KubeObject {
  const written = templateIn(object)
  if (isEqual(written, reviewed)) return object
  const text = JSON.stringify({ reviewed: templateHash(reviewed), written })
  const annotations = { ...object.metadata.annotations, [note]: text }
  return withMetadata(withTemplate(object, reviewed), { annotations })
}

/** If the job has been changed from another side since, clients see what runs. */
function restored(held: Held): Restored {
  const text = held.object.metadata.annotations?.[note]
  if (text === undefined) return held
  const object = withoutReviewNote(held.object)
  try {
    const { reviewed, written } = JSON.parse(text)
    if (reviewed === templateHash(templateIn(object)))
      return { ...held, object: withTemplate(object, written), asStored: held.object }
  } catch {
    // An agent of an earlier release stores any annotation.
  }
  return { ...held, object }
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
