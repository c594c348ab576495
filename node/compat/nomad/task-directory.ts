/**
 * The directories that Nomad gives to a task: `local`, `secrets`, and `alloc`, which its group shares. For a container
 * they become volumes that are deleted with the instance, and so do the directories in them that it mounts.
 */
import { posix } from 'node:path'
import { isInside } from '../../../protocol/placement/fit/policy/paths.ts'
import { type Field, textsIn } from '../shared/field.ts'
import { toName } from '../shared/values.ts'
import { block, blocks, labelOf, pairsIn } from './blocks.ts'
import { fixedText, type TaskPlace } from './runtime-values.ts'

export const allocVolume = {
  name: 'alloc',
  size: 0,
  keep: 'none',
  directories: ['data', 'logs', 'tmp'],
}

const variables = {
  local: 'NOMAD_TASK_DIR',
  secrets: 'NOMAD_SECRETS_DIR',
  alloc: 'NOMAD_ALLOC_DIR',
}
type Directory = keyof typeof variables

/** Returns a path of a template, an artifact or a mount relative to the directory of the task. */
export function innerPathOf(field: Field, place: TaskPlace, written?: string): string {
  const known = new Map([
    ...place.known,
    ...Object.entries(variables).map(([it, name]) => [name, it] as const),
  ])
  const given = written === undefined ? field : field.with(written)
  const path = posix.normalize(fixedText(given, { ...place, known }))
  for (const { text, isRefusal } of given === field ? [] : given.notes)
    field.remark(text, isRefusal)
  const inner = path.replace(/^\/|^\.\.\/(?=alloc(\/|$))/, '').replace(/\/$/, '')
  if (inner.startsWith('..'))
    field.remark('A task cannot reach the directory of another one here.', true)
  return inner
}

/** The texts in which a task tells its program about paths. */
export function programTextsOf(task: Field): string[] {
  const config = block(task, 'config')
  const words = [
    'command',
    'args',
    'entrypoint',
    'work_dir',
    'jar_path',
    'class_path',
    'jvm_options',
  ]
  return [
    ...words.flatMap((name) => config?.entries().get(name) ?? []),
    ...pairsIn(task, 'env').map(([, value]) => value),
    ...blocks(task, 'template').flatMap((each) => each.entries().get('data') ?? []),
  ].flatMap(textsIn)
}

export function mentions(task: Field, directory: Directory, within = ''): boolean {
  const path = `(?<![\\w.-]|\\w/)(/${directory}(?![\\w.-])|${directory}(?=/))`
  const form = new RegExp(`(${variables[directory]}\\W{0,4}?|${path})${within}`)
  return programTextsOf(task).some((text) => form.test(text))
}

export interface InnerBind {
  readonly field: Field
  /** As `innerPathOf` returns it. */
  readonly source: string
  readonly target: string
  readonly readOnly: boolean
}

export interface Layout {
  /** The volumes of the job that only this task has. */
  readonly volumes: readonly object[]
  /** Entries of `docker.volumes`. */
  readonly mounts: readonly { readonly name: string; readonly target: string }[]
  readonly tmpfs: readonly object[]
  /** Where a file of the task's directory has to be written in the container. */
  placesOf(path: string): string[]
}

interface Content {
  readonly binds: readonly InnerBind[]
  /** The paths of its templates, and of the artifacts that are single files. */
  readonly files: readonly string[]
  /** Where archives are unpacked. */
  readonly unpacked: readonly string[]
  readonly isReadOnly: boolean
  /** Its group has more tasks. */
  readonly isShared: boolean
}

/** Nomad shows a container only these three directories. Whatever else it has to hold goes into the first. */
function ownPathOf(path: string): string {
  return /^(local|secrets|alloc)(\/|$)/.test(path) ? `/${path}` : posix.join('/local', path)
}

/** The path looks like that of a file, and is neither one of `files` nor a directory above one. */
export function isMissingFile(path: string, files: readonly string[]): boolean {
  return /\.\w+$/.test(path) && !path.endsWith('.d') && !files.some((file) => isInside(path, file))
}

export function layoutOf(task: Field, content: Content): Layout {
  const { binds, files, unpacked, isReadOnly } = content
  const ofFiles = binds.filter(({ source }) => files.includes(source))
  const others = binds.filter((each) => !ofFiles.includes(each))
  const ofAlloc = others.filter(({ source }) => isInside('alloc', source))
  const ofOwn = others.filter((each) => !ofAlloc.includes(each))
  for (const { field, source } of ofOwn)
    if (isMissingFile(source, files))
      field.remark(`No template or artifact is the file ${source}. Write it in \`files\`.`, true)
  const placesOf = (path: string): string[] => {
    const targets = ofFiles.filter(({ source }) => source === path).map(({ target }) => target)
    const top = ownPathOf(path).split('/')[1] as Directory
    const isSeen =
      top === 'alloc' || mentions(task, top) || ofOwn.some((it) => isInside(it.source, path))
    return targets.length === 0 || isSeen ? [ownPathOf(path), ...targets] : targets
  }
  const written = [...files, ...unpacked].flatMap(placesOf)
  const holds = (directory: string): boolean => written.some((path) => isInside(directory, path))
  const paths = new Set([
    ...(mentions(task, 'local') || (isReadOnly && holds('/local')) ? ['/local'] : []),
    ...(isReadOnly && holds('/secrets') ? ['/secrets'] : []),
    ...ofOwn.map(({ source }) => ownPathOf(source)),
  ])
  const nameOf = (path: string): string => toName(`${labelOf(task)}${path}`)
  // A directory within a mounted one is a volume of its own, which has to appear there, too.
  const views = ofOwn.flatMap(({ source, target, readOnly }) =>
    [...paths]
      .filter((path) => isInside(ownPathOf(source), path))
      .map((path) => ({
        name: nameOf(path),
        target: posix.join(target, posix.relative(ownPathOf(source), path)),
        ...(readOnly && { readOnly }),
      })),
  )
  const own = [...paths].map((path) => ({ name: nameOf(path), target: path }))
  const needsAlloc =
    mentions(task, 'alloc') || holds('/alloc') || (content.isShared && ofAlloc.length === 0)
  const alloc = [
    ...(needsAlloc ? [{ name: allocVolume.name, target: '/alloc' }] : []),
    ...ofAlloc.map(allocMountOf),
  ]
  const needsSecrets = mentions(task, 'secrets') && !holds('/secrets') && !paths.has('/secrets')
  return {
    volumes: [...paths].map((path) => ({ name: nameOf(path), size: 0, keep: 'none' })),
    mounts: [...new Map([...alloc, ...own, ...views].map((each) => [each.target, each])).values()],
    tmpfs: needsSecrets ? [{ target: '/secrets', size: 1 }] : [],
    placesOf,
  }
}

function allocMountOf({ field, source, target, readOnly }: InnerBind) {
  const subPath = posix.relative('/alloc', `/${source}`)
  if (subPath !== '')
    field.remark(
      'If a task can write to all of /alloc meanwhile, nodes need `--unsafe-sub-paths allow`.',
    )
  return {
    name: allocVolume.name,
    target,
    ...(subPath && { subPath }),
    ...(readOnly && { readOnly }),
  }
}
