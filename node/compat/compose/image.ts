/** The image of a service: its name, when it is pulled, and how it is built. */
import type { Field } from '../shared/field.ts'
import { valuesIn } from './environment.ts'
import { pathIn } from './project/documents.ts'
import type { Service, Stack } from './stack.ts'

export interface WantedImage {
  readonly name: string
  readonly pull: 'always' | 'never' | undefined
  readonly build: Build | undefined
}

export interface Build {
  /** An absolute path, or the address of a repository. */
  readonly context: string
  /** The arguments of `docker build`, without the name of the image. */
  readonly arguments: readonly string[]
  /** The Dockerfile, if it is read from standard input. */
  readonly input: string | undefined
  /** It is built even if the engine has an image of its name. */
  readonly isAlways: boolean
}

export function imageOf({ name, field, stack }: Service): WantedImage {
  const [given, build] = [field.get('image')?.text(), field.get('build')]
  if (!given && !build) field.remark('A service needs an `image` or a `build`.', true)
  const wish = field.get('pull_policy')
  const policy = wish?.text() ?? 'missing'
  if (!['always', 'never', 'missing', 'if_not_present', 'build'].includes(policy))
    wish!.warn('A node pulls the image only if it does not have it.')
  const image = given || `${stack.project.name}-${name.toLowerCase()}`
  if (stack.isByHand)
    build?.remark(
      `Build ${image}, and add the \`archive\` that \`starling push --image ${image}\` prints.`,
      true,
    )
  return {
    name: image,
    pull: policy === 'always' || policy === 'never' ? policy : undefined,
    build: build && buildOf(stack, build, policy === 'build'),
  }
}

function buildOf(stack: Stack, field: Field, isAlways: boolean): Build {
  const context = contextOf(field.get('context') ?? field, field.get('context')?.text() ?? '.')
  const [file, input] = [field.get('dockerfile')?.text(), field.get('dockerfile_inline')?.text()]
  const dockerfile =
    file && context.startsWith('/') && !file.startsWith('/') ? `${context}/${file}` : file
  const option = (name: string, values: readonly (string | undefined)[] = []) =>
    values.flatMap((value) => (value === undefined ? [] : `--${name}=${value}`))
  const pairs = (name: string) =>
    [...valuesIn(field.get(name), stack.project.variables)].map((pair) => pair.join('='))
  const flags = ['no_cache', 'pull'].filter((name) => field.get(name)?.flag())
  const contexts = [...(field.get('additional_contexts')?.entries() ?? [])]
  const options = [
    ...option('file', [input === undefined ? dockerfile : '-']),
    ...option('target', field.get('target')?.texts()),
    ...option('network', field.get('network')?.texts()),
    ...option('tag', field.get('tags')?.texts()),
    ...option('cache-from', field.get('cache_from')?.texts()),
    ...option('ssh', field.get('ssh')?.texts()),
    ...option('build-arg', pairs('args')),
    ...option('label', pairs('labels')),
    ...option(
      'add-host',
      pairs('extra_hosts').map((pair) => pair.replace('=', ':')),
    ),
    ...option(
      'build-context',
      contexts.map(([name, it]) => `${name}=${contextOf(it, it.text() ?? '')}`),
    ),
    ...option(
      'secret',
      field
        .get('secrets')
        ?.items()
        .map((item) => secretOf(stack, item)),
    ),
    ...flags.map((name) => `--${name.replace('_', '-')}`),
  ]
  return { context, arguments: [...options, '--', context], input, isAlways }
}

/** A context may be a repository or an image. */
function contextOf(field: Field, written: string): string {
  return /^([\w-]+:\/\/|git@)/.test(written) ? written : pathIn(field, written)
}

function secretOf({ document }: Stack, item: Field): string | undefined {
  const source = (item.isMap ? item.get('source') : item)?.text() ?? ''
  const id = (item.isMap ? item.get('target')?.text() : undefined) ?? source
  const [file, variable] = ['file', 'environment'].map((name) =>
    document.get('secrets', source, name),
  )
  if (file) return `id=${id},src=${pathIn(file, file.text() ?? '')}`
  if (variable) return `id=${id},env=${variable.text()}`
  return item.refuse(
    `A build needs ${source} among the secrets at the top, with a \`file\` or \`environment\`.`,
  )
}
