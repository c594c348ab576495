/**
 * The `secrets` and `configs` of a service. Their contents go into the cluster, so they keep the service on no machine:
 * a secret as a secret of Starling, and a config as a text in the job.
 */
import { withoutPlaceholders } from '../../../protocol/records/job/placeholder.ts'
import { httpLimits } from '../../base/limits.ts'
import type { Field } from '../shared/field.ts'
import { toName } from '../shared/values.ts'
import { fromText } from './environment.ts'
import { pathIn } from './project/documents.ts'
import { folderOfProject, jobOfService, ownFolder, type Service, type Stack } from './stack.ts'

export interface GivenFile {
  readonly field: Field
  readonly target: string
  /** The text may have placeholders. */
  readonly text: string
  readonly mode?: number | undefined
  /** What has to be set before the job starts. */
  readonly secret?: { readonly name: string; readonly value: string }
}

export function filesOf({ field, stack }: Service): GivenFile[] {
  return (['secrets', 'configs'] as const).flatMap((kind) =>
    (field.get(kind)?.items() ?? []).flatMap((item) => {
      const file = fileOf(stack, kind, item)
      return file === undefined ? [] : [{ ...file, mode: item.isMap ? modeOf(item) : undefined }]
    }),
  )
}

/** The file belongs to root, so a mode that is meant for another owner would lock the service out. */
function modeOf(item: Field): number | undefined {
  const field = item.get('mode')
  const mode = field?.as('a mode such as 0440', (text) =>
    /^0o?[0-7]+$/.test(text)
      ? Number.parseInt(text.replace('o', ''), 8)
      : Number(text) || undefined,
  )
  if (mode === undefined) return undefined
  if ((mode & 0o004) === 0) field!.warn('All users of the container may read this file.')
  return mode & 0o111 ? 0o555 : 0o444
}

function fileOf(stack: Stack, kind: 'secrets' | 'configs', field: Field): GivenFile | undefined {
  const source = (field.isMap ? field.get('source') : field)?.text() ?? ''
  const written = (field.isMap ? field.get('target')?.text() : undefined) ?? source
  const target = written.startsWith('/')
    ? written
    : `${kind === 'secrets' ? '/run/secrets' : ''}/${written}`
  const declared = stack.document.get(kind, source)
  if (declared === undefined)
    return field.refuse(
      `The file does not say what ${source} is. Add it to the ${kind} at the top.`,
    )
  const given = declared.get('name')?.text() ?? source
  if (declared.get('external')?.flag()) {
    const [form, verb] = kind === 'secrets' ? ['secret', 'secret set'] : ['var', 'vars set']
    const name = kind === 'secrets' ? externalSecret(stack, given) : toName(given)
    // `validate` asks no cluster. A secret that is set on its advice would hide the one in the stack's folder.
    if (kind === 'configs' || stack.isByHand || stack.secrets?.has(name) === false)
      declared.remark(
        `The service waits until \`starling ${verb} ${name}\` has given this a value.`,
      )
    return { field, target, text: `{starling.${form}.${name}}` }
  }
  const value = contentOf(stack, declared)
  if (value === undefined) return undefined
  if (kind === 'configs' || value === '') return { field, target, text: withoutPlaceholders(value) }
  const name = `${ownFolder(stack.project)}/${toName(source)}`
  if (stack.isByHand)
    field.remark(`The service waits until \`starling secret set ${name}\` has set this.`)
  return { field, target, text: `{starling.secret.${name}}`, secret: { name, value } }
}

/** Up to 0.2.0 a slash became a hyphen. A stack keeps the secret that it uses, whichever others come to exist. */
function externalSecret({ project, secrets }: Stack, given: string): string {
  const folder = folderOfProject(project.name)
  const path = given
    .split('/')
    .filter(Boolean)
    .map((part) => toName(part))
  const candidates =
    path.length > 1
      ? [path.join('/'), toName(given)]
      : [toName(given), `${folder}/${toName(given)}`]
  const own = [...project.document.get('services')!.entries().keys()].map((name) =>
    jobOfService(project, name),
  )
  return (
    candidates.find((name) => secrets?.get(name)?.some((job) => own.includes(job))) ??
    candidates.find((name) => secrets?.has(name)) ??
    candidates[0]!
  )
}

function contentOf({ project }: Stack, declared: Field): string | undefined {
  const [file, variable] = [declared.get('file'), declared.get('environment')?.text()]
  const content = file
    ? fromText(file, pathIn(file, file.text() ?? ''), (text) => text)
    : variable === undefined
      ? (declared.get('content')?.text() ??
        declared.refuse('This needs a `file`, `environment` or `content`.'))
      : (project.variables.get(variable) ??
        declared.refuse(`Set the variable ${variable} for this.`))
  if (content === undefined) return undefined
  if (Buffer.byteLength(content) <= httpLimits.secretBytes && !/[\0\uFFFD]/.test(content))
    return content
  return declared.refuse(
    `This must be text of at most ${httpLimits.secretBytes} bytes. Mount a larger or binary file in \`volumes\`.`,
  )
}
