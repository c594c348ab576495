/**
 * Which paths of a machine a container may have. These rules go by the text of a path. The node applies them a second
 * time, to the paths to which links lead.
 */

export interface PathWish {
  readonly value: string
  readonly isReadOnly?: boolean | undefined
}

/** An entry of `host-paths` that ends with this allows only reading. */
export const readOnlyMark = ':ro'

export function pathOf(entry: string): string {
  return entry.endsWith(readOnlyMark) ? entry.slice(0, -readOnlyMark.length) : entry
}

function partsOf(path: string): string[] {
  return path.split('/').filter((part) => part !== '' && part !== '.')
}

export function isInside(root: string, path: string): boolean {
  const parts = partsOf(path)
  return partsOf(root).every((part, i) => part === parts[i])
}

function isSamePath(a: string, b: string): boolean {
  return isInside(a, b) && isInside(b, a)
}

/** The engine and the kernel disagree on where `link/..` is, so no entry covers a path with `..`. */
function rootsOf(entries: readonly string[], { value, isReadOnly }: PathWish): string[] {
  if (partsOf(value).includes('..')) return []
  const usable = entries.filter((entry) => isReadOnly || pathOf(entry) === entry)
  return usable.map(pathOf).filter((root) => isInside(root, value))
}

/** Returns a guarded path that the mount would reach, though the operator has named only a directory above it. */
export function exposedBy(
  wish: PathWish,
  entries: readonly string[],
  guarded: readonly string[],
): string | undefined {
  const isNamed = (path: string) =>
    isInside(path, wish.value)
      ? rootsOf(entries, wish).some((root) => isInside(path, root))
      : rootsOf(entries, { ...wish, value: path }).some((root) => isSamePath(path, root))
  return guarded.find(
    (path) => (isInside(path, wish.value) || isInside(wish.value, path)) && !isNamed(path),
  )
}

export function mayMount(
  wish: PathWish,
  entries: readonly string[],
  guarded: readonly string[],
): boolean {
  return rootsOf(entries, wish).length > 0 && exposedBy(wish, entries, guarded) === undefined
}

/** A container can make a device for any disk in a directory that it mounts, so no device in such a one counts. */
export function mayUseDevice(wish: PathWish, entries: readonly string[]): boolean {
  const roots = rootsOf(entries, wish)
  return roots.length > 0 && roots.every((root) => isSamePath(root, wish.value))
}
