/** A pack is one file with all modules of a program: the length of the index, the index in JSON, and the contents. */

/** The offset after the index, and the length. */
export type Extent = readonly [offset: number, length: number]

export interface PackIndex {
  /** The `engine` that has compiled the bytecode. */
  readonly engine: string
  /** A module's number is its place in this list. The first one is the entry. */
  readonly modules: readonly (readonly [name: string, ...source: Extent, bytecodeLength: number])[]
}

export interface PackedModule {
  readonly name: string
  /** The body of a function with the `parameters`, in ASCII. */
  readonly source: string
  readonly bytecode?: Buffer | undefined
}

export const parameters = ['exports', 'require', '__load', '__defer', '__filename', '__dirname']
export const engine = `${process.version} ${process.platform} ${process.arch}`
export const headerBytes = 4

export function encodePack(modules: readonly PackedModule[]): Buffer {
  const contents: Buffer[] = []
  let end = 0
  const entries = modules.map(({ name, source, bytecode = Buffer.alloc(0) }) => {
    const offset = end
    contents.push(Buffer.from(source, 'latin1'), bytecode)
    end += source.length + bytecode.length
    return [name, offset, source.length, bytecode.length] as const
  })
  const index = Buffer.from(JSON.stringify({ engine, modules: entries } satisfies PackIndex))
  const header = Buffer.alloc(headerBytes)
  header.writeUInt32BE(index.length)
  return Buffer.concat([header, index, ...contents])
}
