/**
 * Generates the reference of the job file from the schema of a job. Each object has a section,
 * and each field an entry with its type, its default, what it does, and an example.
 */
import { stringify } from 'yaml'
import { exampleNamed } from '../../node/http/job-file/examples.ts'
import type { JsonSchema } from '../../protocol/base/schema.ts'
import { fenced, page } from './markdown.ts'

interface Section {
  /** Such as `tasks.docker`; empty for the job itself. */
  readonly path: string
  readonly schema: JsonSchema
}

export function jobReference(schema: JsonSchema): string {
  const sections = sectionsOf({ path: '', schema })
  return page('Job file reference', 'the job schema in protocol/records/job/', [
    introduction,
    ...sections.map(describeSection),
    '## Example files',
    ...examples,
  ])
}

const introduction = `A job file in YAML or JSON says what runs, how many instances it has, and on which nodes.
The guide [Jobs](../guides/jobs.md) introduces it, and
\`starling run --example service\` prints [a file to start from](#example-files).

Editors with the YAML language server complete and validate the fields. The first line of each example names the JSON
Schema, which every agent serves at \`/v1/job-schema.json\`.

## Fields

A field is optional unless it is marked _required_. A _duration_ is written as \`500ms\`, \`1m30s\` or \`1d\`, a
_size_ as \`512\` (MiB), \`512Mi\` or \`1GB\`, and _CPU_ as \`500\` (millicores), \`500m\` or \`0.5\`.
[Units and file formats](../guides/job-files.md#units) has all forms.
Names consist of lower-case letters, digits, dots and dashes. Values that only the node knows are
[placeholders](../guides/jobs.md#placeholders-and-environment-variables), such as \`{starling.port.http}\`.
`

const examples = Object.entries({
  Service: 'service',
  'Batch job': 'batch',
  'Parameterized batch job': 'dispatch',
  'Cron job': 'schedule',
  'Job that runs after another': 'chain',
  'System job': 'system',
}).flatMap(([title, name]) => [`### ${title}`, fenced('yaml', exampleNamed(name))])

/** The object itself, and then all objects within it, in the order of their fields. */
function sectionsOf(section: Section): Section[] {
  const inner = Object.entries(fieldsOf(section.schema)).flatMap(([name, field]) => {
    const schema = objectIn(field)
    return schema === undefined ? [] : sectionsOf({ path: within(section.path, name), schema })
  })
  return [section, ...inner]
}

function fieldsOf(schema: JsonSchema): { [name: string]: JsonSchema } {
  return (schema.properties ?? {}) as { [name: string]: JsonSchema }
}

/** The object that a field is, or of which it has a list. */
function objectIn(schema: JsonSchema): JsonSchema | undefined {
  if (schema.type === 'array') return objectIn(schema.items as JsonSchema)
  return schema.properties === undefined ? undefined : schema
}

function within(path: string, name: string): string {
  return path === '' ? name : `${path}.${name}`
}

function describeSection({ path, schema }: Section): string {
  const required = schema.required as readonly string[]
  const fields = Object.entries(fieldsOf(schema)).map(([name, field]) =>
    describeField(name, field, { path, isRequired: required.includes(name) }),
  )
  return `### ${path === '' ? 'Top-level fields' : path}\n\n${fields.join('\n')}\n`
}

function describeField(
  name: string,
  field: JsonSchema,
  { path, isRequired }: { path: string; isRequired: boolean },
): string {
  const facts = [typeOf(field), isRequired ? '_required_' : defaultOf(field)].filter(Boolean)
  const section = within(path, name).replaceAll('.', '').toLowerCase()
  const title = objectIn(field) === undefined ? `**${name}**` : `**[${name}](#${section})**`
  const examples = ((field.examples ?? []) as unknown[]).map(
    (example) => ` Example: \`${inOneLine({ [name]: example })}\``,
  )
  const entry = `- ${title} (${facts.join(', ')}): ${field.description}${examples.join('')}`
  const meanings = (field.enumDescriptions ?? []) as readonly string[]
  const words = (field.enum ?? []) as readonly string[]
  const choices = meanings.map((meaning, i) => `  - \`${words[i]}\`: ${meaning}`)
  return [entry, ...choices].map(wrap).join('\n')
}

/** An empty list says nothing, and the default of an object is that of its fields. */
function defaultOf({ default: value }: JsonSchema): string | undefined {
  return value === undefined || typeof value === 'object' ? undefined : `default \`${value}\``
}

/** Above this, a limit is only there to have one. */
const numberMax = 100_000

function typeOf(schema: JsonSchema): string {
  const { type, title, minimum, maximum } = schema
  if (title !== undefined) return String(title)
  if (schema['x-unit'] === 'millicores') return 'CPU'
  if (schema['x-unit'] === 'MiB')
    return Number(maximum) > numberMax ? 'size' : `size from ${minimum} to ${maximum} MiB`
  if (schema.enumDescriptions !== undefined) return 'one of these'
  if (schema.enum !== undefined) return (schema.enum as readonly string[]).join(' or ')
  if (type === 'integer')
    return Number(maximum) > numberMax ? 'integer' : `integer from ${minimum} to ${maximum}`
  if (type === 'boolean') return 'boolean'
  if (type === 'array') return `list of up to ${schema.maxItems}`
  if (type === 'object') return schema.properties === undefined ? 'map' : 'object'
  return 'string'
}

/** As YAML, without the braces around it. */
function inOneLine(value: object): string {
  const text = stringify(value, { collectionStyle: 'flow', lineWidth: 0 }).trim().slice(2, -2)
  return text.replaceAll('[ ', '[').replaceAll(' ]', ']')
}

const width = 120

/** Lines after the first are indented like the text of the entry. Code is not broken. */
function wrap(entry: string): string {
  const indent = ' '.repeat(entry.indexOf('- ') + 2)
  const lines: string[] = []
  let line = ''
  for (const word of entry.match(/ *(?:`[^`]*`|[^\s`])+/g) ?? []) {
    if (line !== '' && line.length + word.length > width) {
      lines.push(line)
      line = indent + word.trimStart()
    } else line += word
  }
  return [...lines, line].join('\n')
}
