/**
 * The versions of a custom kind that has a conversion webhook. Objects are computed without a pause, and a webhook
 * takes time. So a read of an object that is not converted yet throws `Unconverted`, and is repeated afterwards.
 */
import type { ClusterView } from '../../../../protocol/contract/view.ts'
import { isEqual } from '../../shared/json.ts'
import type { Held, Resource } from '../kinds/resource.ts'
import { type Fields, type KubeObject, withMetadata } from '../objects/object.ts'
import { withCode } from '../objects/refusals.ts'
import { checkFields } from '../schema/check.ts'
import { StatusError } from '../schema/status-error.ts'
import { documentOf, parseDocumentName, type Stored } from '../store/documents.ts'
import type { Scope } from '../store/state.ts'
import type { Store } from '../store/store.ts'

/** The answer to a batch of this size has far fewer values than a body may have. */
const batchBytes = 128 * 1024
const roundsMax = 10

interface Reader {
  readonly store: Store
  readonly namespace: Scope
  /** It is undefined for a list or a watch, which need all objects of the namespace. */
  readonly name: string | undefined
}

export class Unconverted extends StatusError {
  /** Rejects with a StatusError if the webhook fails. */
  readonly convert: (reader: Reader) => Promise<void>

  constructor(convert: (reader: Reader) => Promise<void>) {
    super(
      429,
      'TooManyRequests',
      'the objects change faster than their webhook converts them: try again',
    )
    this.convert = convert
  }
}

/** `read` must be safe to repeat. */
export async function whenConverted<T>(reader: Reader, read: () => T | Promise<T>): Promise<T> {
  for (let round = 1; ; round++)
    try {
      return await read()
    } catch (error) {
      if (!(error instanceof Unconverted) || round === roundsMax) throw error
      await error.convert(reader)
    }
}

/** The results have the fields and the defaults of the target's schema. */
async function convertAll(
  view: ClusterView,
  webhook: Fields,
  objects: readonly KubeObject[],
  target: Resource,
): Promise<KubeObject[]> {
  const { callConversionWebhook } = await import('./conversion-webhook.ts')
  try {
    const converted = await callConversionWebhook(view, webhook, objects, target.apiVersion)
    return converted.map((each) =>
      target.withDefaults!(checkFields(target, each, 'Ignore').object as KubeObject),
    )
  } catch (error) {
    const { apiVersion, kind } = objects[0]!
    throw withCode(
      500,
      `conversion webhook for ${apiVersion}, Kind=${kind} failed: ${(error as Error).message}`,
    )
  }
}

/** `versions` show each object in the version in which it is stored. */
export function withConverter(
  resource: Resource,
  versions: readonly Resource[],
  webhook: Fields,
): Resource {
  return {
    ...resource,
    async convert(view, object, apiVersion) {
      if (object.apiVersion === apiVersion) return object
      const target = versions.find((each) => each.apiVersion === apiVersion)!
      return (await convertAll(view, webhook, [object], target))[0]!
    },
  }
}

/** Returns the kind whose objects all have the version of `resource`. Both arguments are of `withConverter`. */
export function inOwnVersion(resource: Resource, storage: Resource, webhook: Fields): Resource {
  const converted = new ConvertedObjects(resource, webhook)
  const toStore = new WeakMap<KubeObject, KubeObject>()
  return {
    ...resource,
    objectsAt: (state, stem) =>
      resource.objectsAt(state, stem).map((held) => {
        if (held.object.apiVersion === resource.apiVersion) return held
        return converted.of(state.documents.get(documentOf(resource.storedAs!, stem))!)
      }),
    async prepareWrite(view, object) {
      toStore.set(object, await resource.convert!(view, object, storage.apiVersion))
    },
    write(state, object, held) {
      const prepared = toStore.get(object)
      if (prepared !== undefined) return storage.write!(state, prepared, held)
      // A deletion only marks the object, which needs no conversion.
      const { name, namespace = '' } = object.metadata
      const [stored] = storage.objectsAt(state, { namespace, name })
      const isChanged = ([key, value]: [string, unknown]) =>
        !isEqual(value as never, held!.object.metadata[key])
      const changes = Object.fromEntries(Object.entries(object.metadata).filter(isChanged))
      const annotations = changes.annotations && {
        ...stored!.object.metadata.annotations,
        ...changes.annotations,
      }
      return storage.write!(
        state,
        withMetadata(stored!.object, { ...changes, ...(annotations && { annotations }) }),
        stored,
      )
    },
  }
}

/** The objects that are stored in another version, each for as long as its document stays the same. */
class ConvertedObjects {
  readonly #resource: Resource
  readonly #webhook: Fields
  readonly #known = new WeakMap<Stored, Held>()
  /** One conversion runs at a time, so that many watches cause one call. */
  #last: Promise<unknown> = Promise.resolve()

  constructor(resource: Resource, webhook: Fields) {
    this.#resource = resource
    this.#webhook = webhook
  }

  of(document: Stored): Held {
    const known = this.#known.get(document)
    if (known !== undefined) return known
    throw new Unconverted(({ store, namespace, name }) => {
      const others = () =>
        name === undefined ? store.state().stored(this.#resource.storedAs!, namespace) : []
      const done = this.#last.then(() =>
        this.#convert(
          store,
          [document, ...others()].map((each) => each.name),
        ),
      )
      // Those that wait fail with it, and do not each wait for a timeout of their own.
      this.#last = done
      return done.finally(() => {
        if (this.#last === done) this.#last = Promise.resolve()
      })
    })
  }

  async #convert(store: Store, names: readonly string[]): Promise<void> {
    const due = await store.reading().flatMap(new Set(names), (name, state) => {
      const document = state.documents.get(name)
      if (document === undefined || this.#known.has(document)) return []
      const [held] = this.#resource.objectsAt(state, parseDocumentName(name)!)
      return held!.object.apiVersion === this.#resource.apiVersion
        ? []
        : [{ document, held: held! }]
    })
    for (let start = 0; start < due.length;) {
      let [end, bytes] = [start + 1, due[start]!.document.bytes]
      for (; end < due.length && bytes + due[end]!.document.bytes <= batchBytes; end++)
        bytes += due[end]!.document.bytes
      const batch = due.slice(start, end)
      const given = batch.map(({ held }) => held.object)
      const objects = await convertAll(store.state().view, this.#webhook, given, this.#resource)
      for (const [i, { document, held }] of batch.entries())
        this.#known.set(document, { ...held, object: objects[i]! })
      start = end
    }
  }
}
