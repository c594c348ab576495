/** Calls the conversion webhook of a CustomResourceDefinition. */
import { randomUUID } from 'node:crypto'
import type { ClusterView } from '../../../../protocol/contract/view.ts'
import { type Fields, type KubeObject, without } from '../objects/object.ts'
import { isLabel } from '../objects/validation.ts'
import { postJson } from '../outbound/request.ts'

const timeoutSeconds = 30

/** Resolves with the objects in that version, in their order. Rejects with an error that says what has failed. */
export async function callConversionWebhook(
  view: ClusterView,
  { clientConfig, conversionReviewVersions }: Fields,
  objects: readonly KubeObject[],
  desiredAPIVersion: string,
): Promise<KubeObject[]> {
  const version = conversionReviewVersions.find((each: string) => /^v1(beta1)?$/.test(each))
  const uid = randomUUID()
  const review = {
    kind: 'ConversionReview',
    apiVersion: `apiextensions.k8s.io/${version}`,
    request: { uid, desiredAPIVersion, objects },
  }
  const answer = (await postJson(view, clientConfig, review, timeoutSeconds)) as Fields | null
  const { result, convertedObjects, uid: answered } = answer?.response ?? {}
  if (version === 'v1' && answered !== uid) throw new Error(`expected response.uid="${uid}"`)
  if (result?.status !== 'Success')
    throw new Error(String(result?.message ?? 'it did not succeed').slice(0, 1024))
  if (!Array.isArray(convertedObjects) || convertedObjects.length !== objects.length)
    throw new Error(`it did not return ${objects.length} objects`)
  return objects.map((original, i) => checked(original, convertedObjects[i], desiredAPIVersion))
}

/** Of the metadata, a webhook may change only labels and annotations. */
function checked(original: KubeObject, object: KubeObject | null, apiVersion: string): KubeObject {
  const { name, namespace, uid, labels, annotations } = object?.metadata ?? ({} as Fields)
  if (object?.apiVersion !== apiVersion || object.kind !== original.kind)
    throw new Error(`it did not return a ${original.kind} of ${apiVersion}`)
  const { metadata } = original
  if (
    name !== metadata.name ||
    (namespace || undefined) !== metadata.namespace ||
    uid !== metadata.uid
  )
    throw new Error(`it returned another object than ${metadata.name}`)
  const areValid = Object.entries(labels ?? {}).every(([key, value]) => isLabel(key, String(value)))
  if (!areValid) throw new Error(`it gave ${metadata.name} a label that is not valid`)
  const others = without(metadata, 'labels', 'annotations')
  return {
    ...object,
    metadata: { ...others, ...(labels && { labels }), ...(annotations && { annotations }) },
  }
}
