/** The packages that can be installed: those that come with Starling, and then those of the repositories. */

import { attempt } from '../../../base/attempt.ts'
import { splitVersion } from '../../../features/packages/labels.ts'
import type { Package } from '../../../features/packages/package.ts'
import { listPackages } from '../../../features/packages/sources.ts'
import { type Json, type JsonObject, own } from '../../shared/json.ts'
import { warn } from '../../shared/warning-headers.ts'
import type { Call } from '../http/call.ts'
import { fillTemplate } from './mustache.ts'
import { completeOptions } from './options.ts'
import { PackageRefusal } from './refusal.ts'
import { type Definition, packagesAt, repositoriesOf } from './repositories.ts'

export interface Offer {
  readonly definition: Definition
  /** It is undefined for a package of a repository. */
  readonly own?: Package
}

/** A repository that cannot be read is passed over with a warning, and `troubles` says why. */
export async function offersOf(call: Call) {
  const troubles: string[] = []
  const lists = repositoriesOf(call).map(({ name, uri }) =>
    packagesAt(uri).catch((error: Error) => {
      troubles.push(`The repository ${name} cannot be read: ${error.message}.`)
      return []
    }),
  )
  const foreign = (await Promise.all(lists)).flat().map((definition): Offer => ({ definition }))
  warn(
    call,
    troubles.map((text) => ({ path: '', text })),
  )
  return { offers: [...(await ownOffers()), ...foreign], troubles }
}

async function ownOffers(): Promise<Offer[]> {
  return (await listPackages())
    .flatMap(byVersion)
    .map((each) => ({ definition: definitionOf(each), own: each }))
}

/** Returns the package, and a copy for each other version of its program, which has that one as its default. */
function byVersion(found: Package): Package[] {
  const { versions = [], options } = found
  const others = versions.filter(({ version }) => version !== options.version!.default)
  const copies = others.map(({ version }) => ({
    ...found,
    version: version + splitVersion(found.version).revision,
    options: { ...options, version: { ...options.version!, default: version } },
  }))
  return [found, ...copies]
}

/** Resolves with the versions of a package, the one first that is installed if nobody names another. */
export async function offersNamed(call: Call, name: string, version?: string): Promise<Offer[]> {
  const { offers, troubles } = await offersOf(call)
  const found = offers.filter(
    ({ definition }) =>
      definition.name === name && (version ?? definition.version) === definition.version,
  )
  if (found.length > 0) return found
  const what =
    version === undefined ? `Package [${name}]` : `Version [${version}] of package [${name}]`
  throw new PackageRefusal('PackageNotFound', [`${what} not found.`, ...troubles].join(' '))
}

const publisher = { packagingVersion: '4.0', maintainer: 'Starling' }

function section(properties: object) {
  return { type: 'object', additionalProperties: false, properties }
}

/** The options are under the name of the package, as in the Universe. In place of an app the template has its jobs. */
function definitionOf({ package: name, version, description, options, jobs }: Package): Definition {
  const properties = Object.entries(options).map(([option, { type, min, max, ...rest }]) => [
    option,
    { ...rest, type: type === 'text' ? 'string' : type, minimum: min, maximum: max },
  ])
  const id = { type: 'string', default: name, description: 'The id of its first job' }
  const config = section({
    service: section({ name: id }),
    [name]: section(Object.fromEntries(properties)),
  })
  const template = Buffer.from(JSON.stringify({ jobs })).toString('base64')
  return {
    ...publisher,
    name,
    version,
    releaseVersion: 0,
    description,
    ...{ tags: [], framework: false, selected: false, config },
    marathon: { v2AppMustacheTemplate: template },
    postInstallNotes: 'Its jobs are starting. `starling jobs` shows their progress.',
    postUninstallNotes:
      'Its volumes and secrets stay. `starling uninstall NAME --volumes` deletes them.',
  }
}

/** Returns the app that a package of a repository makes with these options. */
export function renderApp(
  { name, marathon, config, resource }: Definition,
  given: JsonObject,
): Json {
  if (marathon === undefined)
    throw new PackageRefusal('MarathonTemplateMustBeJsonObject', `Package [${name}] has no app.`)
  const options = completeOptions(config as Json, given)
  const template = Buffer.from(marathon.v2AppMustacheTemplate, 'base64').toString()
  // A package may also have options of this name.
  const resources = { ...(options.resource as JsonObject), ...(resource as JsonObject) }
  const text = fillTemplate(template, { ...options, resource: resources })
  const app = attempt(() => JSON.parse(text))
  if (own(app, 'id') !== undefined) return app
  throw new PackageRefusal(
    'MarathonTemplateMustBeJsonObject',
    `With these options [${name}] does not render a JSON app definition.`,
  )
}
