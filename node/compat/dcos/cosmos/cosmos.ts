/** The calls of Cosmos. Each answer has the media type that its request has asked for, which clients insist on. */
import { anything, dictionary, optional, withDefault } from '../../../../protocol/base/schema.ts'
import { RequestProblem } from '../../../http/problem.ts'
import type { JsonObject } from '../../shared/json.ts'
import { Refusal } from '../../shared/refusal.ts'
import { bodyOf, type Call, type Handler, type Routes, read } from '../http/call.ts'
import { resolved } from '../marathon/ids.ts'
import { fields, off, word } from '../schema/parts.ts'
import { siteOf } from '../store/site.ts'
import { install, installedIn, render, uninstall } from './installations.ts'
import { offersNamed, offersOf } from './offers.ts'
import { PackageRefusal } from './refusal.ts'
import { addRepository, deleteRepository, listRepositories } from './repositories.ts'

/** Without `LOGGING` clients read logs as files of the sandbox. */
const capabilities = ['PACKAGE_MANAGEMENT', 'METRONOME'].map((name) => ({ name }))

const calls: { readonly [name: string]: Handler } = {
  ...{ search, describe, 'list-versions': listVersions, render: renderNamed },
  ...{ install: installNamed, list: listInstalled, uninstall: uninstallNamed },
  'repository/list': listRepositories,
  'repository/add': addRepository,
  'repository/delete': deleteRepository,
}

export const cosmosRoutes: Routes = [
  [/^\/capabilities$/, { GET: inKind(() => ({ capabilities })) }],
  ...Object.entries(calls).map(
    ([name, handler]) => [new RegExp(`^/package/${name}$`), { POST: inKind(handler) }] as const,
  ),
]

const errorType = 'application/vnd.dcos.package.error+json;charset=utf-8;version=v1'

function inKind(handler: Handler): Handler {
  return async (call) => {
    const { request, reply } = call
    const [asked = 'application/json'] =
      /^application\/vnd\.dcos\.[\w.+;=-]+/.exec(request.headers.accept ?? '') ?? []
    // Fastify would write the type of a text in another way.
    const send = (type: string, body: unknown) =>
      reply.header('content-type', type).send(Buffer.from(JSON.stringify(body)))
    try {
      return send(asked, await handler(call))
    } catch (error) {
      if (!(error instanceof Refusal || error instanceof RequestProblem)) throw error
      reply.code(error.status === 422 ? 400 : error.status)
      return send(errorType, errorOf(error))
    }
  }
}

/** Clients print only the message, so it names the fields. */
function errorOf(error: Refusal | RequestProblem) {
  const more: { type?: string; details?: { path: string; errors: string[] }[] } =
    error instanceof Refusal ? error.more : {}
  const reasons = (more.details ?? []).map(({ path, errors }) => `${path}: ${errors.join(' ')}`)
  return { type: more.type ?? 'Refused', message: [error.message, ...reasons].join('\n') }
}

const orderSchema = fields({
  packageName: word,
  packageVersion: optional(word),
  options: withDefault(dictionary(anything(), 256), {}),
  appId: optional(word),
})

async function orderIn(call: Call) {
  const { packageName, packageVersion, options, appId } = read(orderSchema, bodyOf(call)).value
  const offers = await offersNamed(call, packageName, packageVersion)
  return { offers, offer: offers[0]!, order: { options: options as JsonObject, appId } }
}

function versionsOf(offers: Awaited<ReturnType<typeof offersNamed>>) {
  const pairs = offers.map(({ definition }) => [definition.version, `${definition.releaseVersion}`])
  return Object.fromEntries(pairs.toReversed())
}

async function search(call: Call) {
  const { query } = read(fields({ query: withDefault(word, '') }), bodyOf(call)).value
  const parts = query.toLowerCase().split('*')
  const { offers } = await offersOf(call)
  const packages = [...Map.groupBy(offers, ({ definition }) => definition.name).values()].flatMap(
    (all) => {
      const { name, version, description, tags, framework, selected } = all[0]!.definition
      const about = [name, description, ...tags].join(' ').toLowerCase()
      const versions = { currentVersion: version, versions: versionsOf(all) }
      return parts.every((part) => about.includes(part))
        ? [{ name, description, tags, framework, selected, ...versions }]
        : []
    },
  )
  return { packages }
}

async function describe(call: Call) {
  const { definition } = (await orderIn(call)).offer
  const isOlder = /^[^,]*version=v[12]\b/.test(call.request.headers.accept ?? '')
  return isOlder ? definition : { package: definition }
}

async function listVersions(call: Call) {
  return { results: versionsOf((await orderIn(call)).offers) }
}

async function renderNamed(call: Call) {
  const { offer, order } = await orderIn(call)
  return { marathonJson: render(call, offer, order) }
}

async function installNamed(call: Call) {
  const { offer, order } = await orderIn(call)
  const { name: packageName, version: packageVersion, postInstallNotes } = offer.definition
  return {
    packageName,
    packageVersion,
    postInstallNotes,
    appId: `/${await install(call, offer, order)}`,
  }
}

const choiceSchema = fields({ packageName: optional(word), appId: optional(word), all: off })

/** Resolves with the installations that the body names, each with its package if that is still offered. */
async function chosenIn(call: Call) {
  const { packageName, appId, all } = read(choiceSchema, bodyOf(call)).value
  const { offers } = await offersOf(call)
  const chosen = installedIn(siteOf(call))
    .filter(({ name, id }) => (packageName ?? name) === name && resolved(appId ?? id) === id)
    .map((each) => {
      const named = offers.filter(({ definition }) => definition.name === each.name)
      const same = named.find(({ definition }) => definition.version === each.version)
      return { ...each, definition: (same ?? named[0])?.definition }
    })
  return { chosen, packageName, all }
}

async function listInstalled(call: Call) {
  const packages = (await chosenIn(call)).chosen.map(({ id, name, version, definition }) => {
    const { description = '', tags = [], framework = false } = definition ?? {}
    const packageDefinition = {
      packagingVersion: '4.0',
      name,
      version,
      description,
      tags,
      framework,
    }
    return { appId: `/${id}`, packageInformation: { packageDefinition } }
  })
  return { packages }
}

async function uninstallNamed(call: Call) {
  const { chosen, packageName, all } = await chosenIn(call)
  if (packageName === undefined || chosen.length === 0)
    throw new PackageRefusal(
      'UninstallNonExistentPackage',
      `Package [${packageName ?? ''}] is not installed`,
    )
  if (chosen.length > 1 && !all) {
    const ids = chosen.map(({ id }) => `/${id}`).join(', ')
    throw new PackageRefusal(
      'AmbiguousAppId',
      `Multiple apps named [${packageName}] are installed: [${ids}]`,
    )
  }
  await uninstall(call, chosen)
  const results = chosen.map(({ id, version, definition }) => ({
    ...{ packageName, appId: `/${id}`, packageVersion: version },
    postUninstallNotes: definition?.postUninstallNotes,
  }))
  return { results }
}
