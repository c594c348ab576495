/** A task of the drivers `docker` and `podman`, with all that it mounts. */
import { posix } from 'node:path'
import { isInside } from '../../../protocol/placement/fit/policy/paths.ts'
import type { DriverOptions } from '../../../protocol/records/job/volume-driver.ts'
import type { Field } from '../shared/field.ts'
import { pruned, toName } from '../shared/values.ts'
import { artifactAt, type TaskArtifact } from './artifacts.ts'
import { block, blocks, labelOf } from './blocks.ts'
import { type Bind, bindsOf, containerOf, tmpfsOf } from './drivers.ts'
import { fixedText, type TaskPlace } from './runtime-values.ts'
import { innerPathOf, isMissingFile, layoutOf } from './task-directory.ts'
import type { TaskFile } from './templates.ts'

export interface TaskContent {
  readonly group: Field
  readonly files: readonly (TaskFile & { readonly field: Field })[]
  readonly artifacts: readonly TaskArtifact[]
  /** A script adds the variables that it needs. */
  readonly env: Map<string, string>
}

export function dockerOf(
  task: Field,
  place: TaskPlace,
  { group, files, artifacts, env }: TaskContent,
) {
  const config = block(task, 'config')
  const container = containerOf(config, place, env)
  const binds = bindsOf(config).map((bind) => withValues(bind, place))
  const ofKind = (kind: Bind['kind']): Bind[] => binds.filter((bind) => bind.kind === kind)
  const isReadOnly = container.readOnly ?? false
  const pathsOf = (isUnpacked: boolean): string[] =>
    artifacts.filter((each) => each.isUnpacked === isUnpacked).map(({ path }) => path)
  const single = [...files.map(({ path }) => path), ...pathsOf(false)]
  const packed = packedFilesOf(ofKind('inner'), single, artifacts)
  const layout = layoutOf(task, {
    binds: ofKind('inner').filter((bind) => !packed.has(bind)),
    files: single,
    unpacked: pathsOf(true),
    isReadOnly,
    isShared: blocks(group, 'task').length > 1,
  })
  const kept = blocks(task, 'volume_mount').map((each) => volumeMountOf(each, group, place))
  const foreign = [...ofKind('outer'), ...ofKind('tmpfs'), ...kept]
  // Writing a file there would fail, or would replace one in the user's data.
  const needsMount = (path: string): boolean =>
    foreign.some(({ target }) => isInside(target, path)) ||
    (isReadOnly && !layout.mounts.some(({ target }) => isInside(target, path)))
  const placed = files.flatMap((file) =>
    layout
      .placesOf(file.path)
      .map((path, i) => ({ ...file, path, env: (i === 0 && file.env) || undefined })),
  )
  const logs = block(task, 'logs')
  const docker = {
    ...container,
    user: task.get('user')?.text(),
    mounts: ofKind('outer').map(hostMountOf),
    volumes: [...kept, ...layout.mounts],
    tmpfs: [...ofKind('tmpfs').map(tmpfsOf), ...layout.tmpfs],
    directories: placed.filter(({ path }) => needsMount(path)).map(mountedFileOf),
    logs: { files: logs?.get('max_files')?.number(), size: logs?.get('max_file_size')?.number() },
  }
  return {
    docker,
    files: placed
      .filter(({ path }) => !needsMount(path))
      .map(({ field: _, ...file }) => pruned(file)),
    artifacts: artifacts
      .flatMap((artifact) =>
        layout.placesOf(artifact.path).map((path) => {
          if (!isReadOnly && !needsMount(path)) return artifactAt(artifact, path)
          artifact.field.remark(`The container can only read ${path}.`)
          return { ...artifactAt(artifact, path), mount: {} }
        }),
      )
      .concat([...packed.values()]),
    volumes: layout.volumes,
  }
}

/** Returns a mounted artifact for each bind of a file that only one archive or repository can have. */
function packedFilesOf(
  binds: readonly Bind[],
  files: readonly string[],
  artifacts: readonly TaskArtifact[],
): Map<Bind, MountedArtifact> {
  const packed = new Map<Bind, MountedArtifact>()
  for (const bind of binds.filter(({ source }) => isMissingFile(source, files))) {
    const { field, source, target, readOnly } = bind
    const [archive, ...others] = artifacts.filter(
      ({ isUnpacked, path }) => isUnpacked && path !== source && isInside(path, source),
    )
    if (archive === undefined || others.length > 0) continue
    if (!readOnly) field.remark(`The container can only read ${target}.`)
    const mount = { subPath: posix.relative(archive.path, source) }
    packed.set(bind, { ...artifactAt(archive, target), destination: target, mount })
  }
  return packed
}

type MountedArtifact = ReturnType<typeof artifactAt> & { readonly mount: object }

function withValues(bind: Bind, place: TaskPlace): Bind {
  const { field, kind, volume } = bind
  const fixed = (text: string): string => {
    const part = field.with(text)
    const filled = fixedText(part, place)
    for (const note of part.notes) field.remark(note.text, note.isRefusal)
    return filled
  }
  const fixedValues = (options: DriverOptions): DriverOptions =>
    Object.fromEntries(Object.entries(options).map(([name, value]) => [name, fixed(value)]))
  const isInner =
    kind === 'inner' &&
    (/^\$\{NOMAD_\w+_DIR\}/.test(bind.source) || !fixed(bind.source).startsWith('/'))
  return {
    ...bind,
    kind: kind === 'inner' && !isInner ? 'outer' : kind,
    source: isInner ? innerPathOf(field, place, bind.source) : fixed(bind.source),
    target: fixed(bind.target),
    volume: volume?.options ? { ...volume, options: fixedValues(volume.options) } : volume,
  }
}

function hostMountOf({ field, source, target, readOnly, volume }: Bind) {
  const isPath = source.startsWith('/')
  if (isPath) field.remark('Nodes have to allow this path: see `starling allow`.')
  // Docker creates a missing directory only for the short form.
  return {
    source,
    target,
    readOnly,
    ...(volume && { volume }),
    ...(isPath && !field.isMap && { create: true }),
  }
}

function volumeMountOf(mount: Field, group: Field, place: TaskPlace) {
  const name = mount.get('volume')?.text() ?? ''
  const volume = blocks(group, 'volume').find((each) => labelOf(each) === name)
  return {
    name: toName(name),
    target: fixedText(mount.get('destination') ?? mount, place),
    readOnly: mount.get('read_only')?.flag() || volume?.get('read_only')?.flag() || undefined,
  }
}

function mountedFileOf(file: TaskFile & { readonly field: Field }) {
  const { field, path, text, template, env, executable, onChange } = file
  if (template || env)
    field.remark(
      `This template cannot be written to ${path}, which is in a mount or read-only. Choose another path.`,
      true,
    )
  else
    field.remark(
      `The container can only read ${path}${onChange ? ', which changes only at a restart' : ''}.`,
    )
  const files = [pruned({ as: 'file', text, mode: executable ? 0o755 : undefined })]
  return { target: path, subPath: 'file', files }
}
