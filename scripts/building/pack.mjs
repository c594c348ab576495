/** Builds a program into a pack, which `node/base/pack/pack.ts` runs. */
import { execFileSync } from 'node:child_process'
import { hash } from 'node:crypto'
import { mkdirSync, readFileSync, writeFileSync } from 'node:fs'
import { dirname, parse, relative, resolve } from 'node:path'
import { build } from 'rolldown'

const exportGetter =
  /^Object\.defineProperty\(exports, "([\w$]+)", \{\s+enumerable: true,\s+get: function\(\) \{\s+return ([\w$]+);\s+\}\s+\}\);$/gm

/**
 * Writes the pack, and the file `loader`, whose default export has the exports of the entry. What the entry and the
 * files in `startsWith` import also gets bytecode, for a Node.js that runs with these `flags`. Files with a prefix
 * in `eager` load with their first importer.
 */
export async function buildPack({
  entry,
  name,
  loader,
  eager = [],
  flags,
  startsWith = [],
  options,
  output,
}) {
  const units = new Units()
  const built = await build({
    ...options,
    input: { entry: `${entry}.ts` },
    write: false,
    // An import whose constants were inlined would stay, as one without bindings, which loads at once.
    optimization: { inlineConst: false },
    preserveEntrySignatures: 'allow-extension',
    output: {
      ...output,
      format: 'cjs',
      strict: true,
      exports: 'named',
      dynamicImportInCjs: false,
      chunkFileNames: '[name].js',
      codeSplitting: {
        includeDependenciesRecursively: false,
        groups: [{ debugName: 'units', name: (id, graph) => units.chunkOf(id, graph) }],
      },
    },
  })
  const chunks = built.output.toSorted((a, b) => b.isEntry - a.isEntry)
  const ids = new Map(chunks.map(({ fileName }, id) => [fileName, id]))
  const roots = chunks.filter(
    ({ isEntry, name }) => isEntry || startsWith.includes(units.pathOf(name)),
  )
  const early = reachable(
    roots.map(({ fileName }) => fileName),
    (file) => chunks[ids.get(file)]?.imports,
  )
  const isEager = (file) =>
    eager.some((prefix) => units.pathOf(parse(file).name).startsWith(prefix))
  const modules = chunks.map(({ name, code, fileName }) => ({
    name: units.pathOf(name),
    source: link(code, ids, isEager),
    isCompiled: early.has(fileName),
  }))
  // With a fixed seed the same sources give the same bytes. A process that loads them still has its own seed.
  const compiler = [...flags, '--random-seed=1', 'scripts/building/compile.ts']
  const pack = execFileSync(process.execPath, compiler, {
    input: JSON.stringify(modules),
    maxBuffer: 2 ** 28,
  })
  // With this name, another version that is copied over the installation cannot overwrite an open pack.
  const file = `${name}-${hash('sha256', pack).slice(0, 12)}.pack`
  const root = relative(dirname(loader), '.')
  mkdirSync(`dist/${dirname(loader)}`, { recursive: true })
  writeFileSync(`dist/${file}`, pack)
  writeFileSync(
    `dist/${loader}`,
    `import { Pack } from '${root}/node/base/pack/pack.js'
export default new Pack(new URL('${root}/${file}', import.meta.url)).load(0)
`,
  )
}

/** A unit is what loads as a whole: a source file, an npm package, or the core, whose calls stay direct that way. */
class Units {
  #core
  #chunks = new Map()
  #paths = new Map()

  /** The bundler names variables after chunks, so a whole path would be too long. */
  chunkOf(id, graph) {
    if (id.startsWith('\0')) return null
    const path = this.#unitOf(id, graph)
    if (!this.#chunks.has(path)) {
      const { name } = parse(path)
      let chunk = name
      for (let n = 2; this.#paths.has(chunk); n++) chunk = `${name}-${n}`
      this.#chunks.set(path, chunk)
      this.#paths.set(chunk, path)
    }
    return this.#chunks.get(path)
  }

  pathOf(chunk) {
    return this.#paths.get(chunk) ?? chunk
  }

  #unitOf(id, graph) {
    this.#core ??= reachable(
      [resolve('protocol/core.ts')],
      (each) => graph.getModuleInfo(each)?.importedIds,
    )
    const path = relative('.', id)
    const [directory] = /^.*node_modules\/(@[^/]+\/)?[^/]+/.exec(path) ?? []
    if (directory === undefined) return this.#core.has(id) ? 'protocol' : path
    return (isDivisible(directory) ? path : directory).slice(path.indexOf('node_modules/'))
  }
}

function reachable(roots, importsOf) {
  const found = new Set(roots)
  for (const each of found) for (const imported of importsOf(each) ?? []) found.add(imported)
  return found
}

/** Only a package's own declaration shows that its files may be evaluated separately. */
function isDivisible(directory) {
  const { type, sideEffects } = JSON.parse(readFileSync(`${directory}/package.json`, 'utf8'))
  return type === 'module' && sideEffects === false
}

/** Imports are deferred, and `import()` loads at once. Only an export that can change needs its getter. */
function link(code, ids, isEager) {
  const constants = new Set(
    code
      .matchAll(/^(?:const |(?:async )?function\*? |var (?=\S+ = class\b))([\w$]+)/gm)
      .map(([, name]) => name),
  )
  const call = (name, file) =>
    ids.has(file) ? `${name}(${ids.get(file)})` : `require("./${file}")`
  return code
    .replace(
      /^(const \S+ = )require\("\.\/([^"]+)"\);$/gm,
      (_, start, file) => `${start}${call(isEager(file) ? '__load' : '__defer', file)};`,
    )
    .replace(/\brequire\("\.\/([^"]+)"\)/g, (_, file) => call('__load', file))
    .replace(exportGetter, (getter, name, local) =>
      constants.has(local) ? `exports.${name} = ${local};` : getter,
    )
}
