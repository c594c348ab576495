/**
 * The variables and secrets that ConfigMaps, Secrets and Services of the type ExternalName become. A ConfigMap or a
 * Secret is one bundle (protocol/records/bundle.ts), so its keys may have any form, and they all change at once.
 */
import { isUtf8 } from 'node:buffer'
import {
  type BundleValue,
  bundleLengthMax,
  writeBundle,
} from '../../../../protocol/records/bundle.ts'
import type { JsonObject } from '../../shared/json.ts'
import { Fields, type Labels, noRemarks, type Remark } from './fields.ts'
import { jobIdOf } from './names.ts'

export interface Settings {
  /** The values by their names. */
  readonly variables: Labels
  readonly secrets: Labels
  readonly refusals: Remark[]
}

/** Helm keeps each release in a Secret, or in a ConfigMap. They are large, and no pod reads them. */
function isRelease(object: Fields): boolean {
  const metadata = object.child('metadata')
  return (
    metadata.labels('labels').owner === 'helm' &&
    /^sh\.helm\.release\./.test(metadata.text('name') ?? '')
  )
}

/** An object of another kind becomes nothing. `id` names the parts of a long bundle. */
export function settingsOf(written: JsonObject, id = '00000000'): Settings {
  const remarks = noRemarks()
  const object = new Fields(written, remarks)
  const metadata = object.child('metadata')
  const [kind, spec] = [object.text('kind'), object.child('spec')]
  const nameFor = (kind: string) =>
    jobIdOf(kind, metadata.text('namespace') ?? 'default', metadata.required('name'))
  const nothing = { variables: {}, secrets: {}, refusals: remarks.refusals }
  if (kind === 'Service' && spec.text('type') === 'ExternalName')
    return { ...nothing, variables: { [nameFor('cname')]: spec.required('externalName') } }
  if ((kind !== 'ConfigMap' && kind !== 'Secret') || isRelease(object)) return nothing
  const [encoded, plain] = kind === 'Secret' ? ['data', 'stringData'] : ['binaryData', 'data']
  const decoded = Object.entries(object.labels(encoded)).map(
    ([key, text]) => [key, decode(text)] as const,
  )
  const bundle = { ...Object.fromEntries(decoded), ...object.labels(plain) }
  const sorted = Object.keys(bundle)
    .sort()
    .map((key): Entry => [key, bundle[key]!])
  // Escapes can make a text six times as long, and base64 adds only a third.
  const values =
    writeBundle(nameFor(kind), Object.fromEntries(sorted), id) ??
    writeBundle(nameFor(kind), Object.fromEntries(sorted.map(inBase64)), id)
  if (values !== undefined)
    return { ...nothing, [kind === 'Secret' ? 'secrets' : 'variables']: values }
  object.refuse(
    'data',
    `must take at most ${bundleLengthMax / 1024} KiB with its keys, in base64: split the ${kind}`,
  )
  return nothing
}

type Entry = readonly [key: string, value: BundleValue]

function inBase64([key, value]: Entry): Entry {
  if (typeof value !== 'string') return [key, value]
  return [key, { base64: Buffer.from(value).toString('base64') }]
}

function decode(base64: string): BundleValue {
  const bytes = Buffer.from(base64, 'base64')
  return isUtf8(bytes) && !bytes.includes(0)
    ? bytes.toString()
    : { base64: bytes.toString('base64') }
}

/** Returns how a job names the ConfigMap or the Secret of a reference. `field` is where that has the name. */
export function bundleNamed(
  reference: Fields,
  { isSecret, namespace, field = 'name' }: { isSecret: boolean; namespace: string; field?: string },
): { variable?: string; secret?: string; optional: true | undefined } {
  const name = jobIdOf(isSecret ? 'Secret' : 'ConfigMap', namespace, reference.required(field))
  return {
    [isSecret ? 'secret' : 'variable']: name,
    optional: reference.flag('optional') || undefined,
  }
}
