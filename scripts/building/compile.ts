/** Reads modules as JSON, and prints their pack. V8 accepts the bytecode only with the flags that this process has. */
import { json } from 'node:stream/consumers'
import { compileFunction } from 'node:vm'
import { encodePack, type PackedModule, parameters } from '../../node/base/pack/format.ts'

const modules = (await json(process.stdin)) as (PackedModule & { isCompiled: boolean })[]
const compiled = modules.map(({ name, source, isCompiled }) => {
  if (!isCompiled) return { name, source }
  const options = { filename: name, produceCachedData: true }
  return { name, source, bytecode: compileFunction(source, parameters, options).cachedData }
})
process.stdout.write(encodePack(compiled))
