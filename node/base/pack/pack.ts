/**
 * Runs a program from a pack. A module is loaded when one of its exports is first used. The pack stays open,
 * so that needs no free descriptor and no disk space, and works after an upgrade has removed the file.
 */
import { channel } from 'node:diagnostics_channel'
import { openSync, readSync } from 'node:fs'
import { createRequire } from 'node:module'
import { dirname } from 'node:path'
import { fileURLToPath } from 'node:url'
import { compileFunction } from 'node:vm'
import { engine, headerBytes, type PackIndex, parameters } from './format.ts'

type Exports = { [name: string | symbol]: unknown }

export interface LoadedModule {
  readonly name: string
  readonly bytes: number
  readonly hadBytecode: boolean
}

const loads = channel('starling:module')
/** Most modules fit into one reused buffer, and so leave no garbage. */
const scratch = Buffer.allocUnsafeSlow(64 * 1024)

export class Pack {
  readonly #path: string
  readonly #file: number
  readonly #index: PackIndex
  readonly #contentsAt: number
  readonly #require: NodeJS.Require
  readonly #exports = new Map<number, Exports>()
  readonly #loaded = new Set<number>()

  constructor(url: URL) {
    const path = fileURLToPath(url)
    this.#path = path
    this.#file = openSync(path, 'r')
    const length = this.#read(0, headerBytes).readUInt32BE()
    this.#index = JSON.parse(this.#read(headerBytes, length).toString())
    this.#contentsAt = headerBytes + length
    this.#require = createRequire(path)
  }

  /** Evaluates a module once. If that throws, the next use tries again. */
  readonly load = (id: number): Exports => {
    const exports = this.#defer(id)
    if (this.#loaded.has(id)) return exports
    const evaluate = this.#compile(id)
    const trigger = Object.getPrototypeOf(exports)
    this.#loaded.add(id)
    Object.setPrototypeOf(exports, Object.prototype)
    try {
      evaluate(exports, this.#require, this.load, this.#defer, this.#path, dirname(this.#path))
    } catch (error) {
      this.#loaded.delete(id)
      Object.setPrototypeOf(exports, trigger)
      throw error
    }
    return exports
  }

  /** The object is empty until it is read. Only its prototype is a proxy, so later reads cost nothing extra. */
  readonly #defer = (id: number): Exports => {
    let exports = this.#exports.get(id)
    if (exports === undefined) {
      exports = Object.create(new Proxy({}, { get: (_, name) => this.load(id)[name] })) as Exports
      this.#exports.set(id, exports)
    }
    return exports
  }

  #compile(id: number): ReturnType<typeof compileFunction> {
    const [name, offset, bytes, bytecodeLength] = this.#index.modules[id]!
    const hasBytecode = bytecodeLength > 0 && this.#index.engine === engine
    const content = this.#read(
      this.#contentsAt + offset,
      bytes + (hasBytecode ? bytecodeLength : 0),
    )
    const compiled = compileFunction(content.toString('latin1', 0, bytes), parameters, {
      filename: name,
      ...(hasBytecode && { cachedData: content.subarray(bytes) }),
    })
    const hadBytecode = compiled.cachedDataRejected === false
    loads.publish({ name, bytes, hadBytecode } satisfies LoadedModule)
    return compiled
  }

  /** The result is valid until the next call. */
  #read(position: number, length: number): Buffer {
    const buffer =
      length > scratch.length ? Buffer.allocUnsafe(length) : scratch.subarray(0, length)
    if (readSync(this.#file, buffer, 0, length, position) < length)
      throw new Error(`${this.#path} is incomplete: install Starling again`)
    return buffer
  }
}
