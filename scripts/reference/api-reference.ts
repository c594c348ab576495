/** Generates the reference of the HTTP API from the OpenAPI document of a real agent. */

import type { Need } from '../../node/http/need.ts'
import { problems } from '../../node/http/problem.ts'
import { problemCauses } from '../../protocol/records/problem-cause.ts'
import { LocalCluster } from '../cluster/cluster.ts'
import type { TypedDocument } from './api-types.ts'
import { code, page, table } from './markdown.ts'

interface Operation {
  readonly summary: string
  readonly parameters: readonly { readonly name: string; readonly in: string }[]
  /** It is left out if the route needs no token. */
  readonly 'x-need'?: Need
}

interface OpenApi {
  readonly paths: { readonly [path: string]: { readonly [method: string]: Operation } }
}

const introduction = `Every agent serves the same API, by default at \`http://127.0.0.1:4600\`,
and answers for the whole cluster.
\`GET /openapi.json\` returns the OpenAPI 3.1 document, with the schemas of all requests and responses.

\`\`\`sh
curl -X POST http://127.0.0.1:4600/v1/jobs -H 'Content-Type: application/yaml' --data-binary @web.yaml
\`\`\`

- **Authentication.** An API that is not bound to loopback requires \`Authorization: Bearer TOKEN\`. The tables give the
  lowest [role](../security/access-control.md) for each route.
- **Bodies** are JSON or YAML. The \`/\` in the name of a job, secret or variable is written \`%2F\` in a path.
- **Durability.** \`?w=3\` waits until three nodes have stored a write.
- **Conditional writes.** \`If-Match\` with an \`ETag\` holds across agents, and \`?quorum=true\` makes a request
  linearizable. The header \`Starling-Read-Token\` lets a read see an earlier write.
  See [the guide](../guides/consistency.md).
- **Errors** are \`application/problem+json\` (RFC 9457). Programs should use the field \`code\`: see [Errors](#errors).
  The field \`errors\` names each invalid field.`

export async function apiReference(): Promise<string> {
  const resources = new Map<string, string[][]>()
  for (const [path, operations] of Object.entries((await openApiOfAgent()).paths)) {
    const resource = /^\/v1\/[^/]+/.exec(path)?.[0] ?? 'Health, metrics and OpenAPI'
    const rows = Object.entries(operations).map(([method, operation]) =>
      rowOf(method.toUpperCase(), path, operation),
    )
    resources.set(resource, [...(resources.get(resource) ?? []), ...rows])
  }
  const sections = [...resources.keys()]
    .sort()
    .flatMap((resource) => [
      `## ${resource}`,
      table(['Route', 'Description', 'Parameters', 'Role'], resources.get(resource)!),
    ])
  const errors = Object.entries(problems).map(([name, { status, title }]) => [
    code(name),
    String(status),
    title,
  ])
  const causes = Object.entries(problemCauses).map(([name, { meaning, facts }]) => [
    code(name),
    meaning,
    facts.map(code).join(', '),
  ])
  return page('HTTP API reference', 'the routes of the agent', [
    introduction,
    ...sections,
    '## Errors',
    table(['Code', 'Status', 'Title'], errors),
    '### Causes',
    'Some problems also have a `cause`, which is an object with a `code` and facts. Older agents send none, and ' +
      'later releases may add codes. An entry of `errors` has a `suggestion` if it is probably a misspelt field.',
    table(['Cause', 'Meaning', 'Facts'], causes),
  ])
}

function rowOf(method: string, path: string, operation: Operation): string[] {
  const { summary, parameters } = operation
  const names = parameters.filter((each) => each.in !== 'path').map(({ name }) => code(name))
  const role = operation['x-need']?.role
  const lowestRole = role === undefined ? 'no token' : role === 'none' ? 'any token' : role
  return [code(`${method} ${path}`), summary, names.join(', '), lowestRole]
}

let document: Promise<OpenApi & TypedDocument> | undefined

export function openApiOfAgent(): Promise<OpenApi & TypedDocument> {
  document ??= askAgent()
  return document
}

/** The routes are built from the parts of a running agent, so only one of those knows them all. */
async function askAgent(): Promise<OpenApi & TypedDocument> {
  const cluster = await LocalCluster.start({ agents: 1 })
  try {
    return await cluster.agents[0]!.get('/openapi.json')
  } finally {
    await cluster.stop()
  }
}
