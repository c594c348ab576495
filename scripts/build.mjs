/**
 * Fills `dist/` with bundles, and with packs for the agent and its service discovery process. They start faster than the
 * sources. `scripts/starling` uses them while no source is newer. `npm start`, `npm test` and `npm pack` run this.
 */
import { cpSync, globSync, rmSync, utimesSync, writeFileSync } from 'node:fs'
import { readFile } from 'node:fs/promises'
import { isBuiltin } from 'node:module'
import { dirname, relative } from 'node:path'
import { build } from 'rolldown'
import { nodeFlags } from '../node/features/discovery/node-flags.ts'
import { buildPack } from './building/pack.mjs'

/** The simulator, and the files that a worker and another process run. */
const entries = [
  ...[
    'node/features/ingress/worker/process',
    'node/features/discovery/socket-maker',
    'node/features/doctor/connections/prober',
    'node/tasks/runtime/docker/connector',
    'node/features/upgrade/watchdog',
  ],
  ...['sim/main', 'sim/cli/seed-worker', 'sim/cli/size-worker'],
]
const assets = [
  '{node,sim}/**/*.{js,css,yaml}',
  'node/features/packages/catalog/*/*.{json,html,sh,py,java}',
  'node/compat/kubernetes/schema/descriptions.json',
]
/** Native code stays in its packages. The client of Docker's engine works without its two. */
const native = [/^classic-level$/, /^cpu-features$/, /\.node$/]
/** Fastify loads these only for routes with its schemas, and for `inject`. The agent uses neither. */
const unused = [
  '@fastify/ajv-compiler',
  '@fastify/fast-json-stringify-compiler',
  'light-my-request',
]

/** The agent loads these at its start, so that the first task does not wait for its code. */
const onPathOfFirstTask = [
  'node/tasks/',
  'node/http/job-file/text.ts',
  'node/http/job-file/other-formats.ts',
  'node/http/json.ts',
  'node/http/job-file/needed-files.ts',
  'node/api/job-warnings.ts',
  'node/api/whole-cluster.ts',
  'node/api/auth/task-token.ts',
  'node/api/auth/executor-variables.ts',
  'node/cluster/identity/account-bundle.ts',
  'node/features/variables/bundles.ts',
  'node/features/history/filter.ts',
  'node/client/event-words.ts',
  'protocol/input/',
]

/** Files that are read beside a source must be found from the chunk that it becomes a part of. */
const placesOfSources = {
  name: 'places-of-sources',
  transform(code, id) {
    const path = relative(process.cwd(), id)
    if (!/^(node|protocol|sim)\//.test(path) || !code.includes('import.meta.url')) return null
    return code
      .replace(/(new URL\('[^']+)\.ts', import/, "$1.js', import")
      .replaceAll('import.meta.url', `__urlOf("${path}")`)
  },
  renderChunk(code, { fileName }, { format }) {
    const base =
      format === 'cjs' ? 'require("node:url").pathToFileURL(__filename)' : 'import.meta.url'
    return code.replace(/__urlOf\("([^"]+)"\)/g, (_, path) => {
      const target = relative(dirname(fileName), path)
      return `new URL("${target.startsWith('.') ? target : `./${target}`}", ${base}).href`
    })
  },
}

/** V8 keeps the source of a file. One character beyond Latin-1 doubles its size, which are 6 MiB for an agent. */
const asciiOnly = {
  name: 'ascii-only',
  generateBundle(_options, bundle) {
    const escaped = (char) => `\\u${char.charCodeAt(0).toString(16).padStart(4, '0')}`
    for (const chunk of Object.values(bundle))
      if (chunk.type === 'chunk') chunk.code = chunk.code.replace(/[\u0080-\uffff]/g, escaped)
  },
}

/**
 * To import a module of Node.js reads all of its exports, and many of those load further modules when they are read.
 * For example, `node:fs` loads streams and readline. `getBuiltinModule` loads only what is used.
 */
const onlyUsedBuiltins = {
  name: 'only-used-builtins',
  renderChunk(code) {
    return code.replace(
      /^import (?:(\S+), )?(\{[^}]*\}|\S+) from "([\w:/]+)";$/gm,
      (line, whole, part, name) => {
        if (!isBuiltin(name)) return line
        const bindings = whole === undefined ? [part] : [whole, part]
        const loaded = `globalThis.process.getBuiltinModule("${name}")`
        return bindings
          .map((each) => `const ${each.replaceAll(' as ', ': ')} = ${loaded};`)
          .join(' ')
      },
    )
  },
}

const startedAt = new Date()
rmSync('dist', { recursive: true, force: true })
const common = {
  platform: 'node',
  external: [...native, ...unused],
  plugins: [placesOfSources, onlyUsedBuiltins, asciiOnly],
  logLevel: 'warn',
}
const output = {
  dir: 'dist',
  format: 'esm',
  chunkFileNames: '[name]-[hash].js',
  // A process keeps its source in memory, with all comments.
  comments: { legal: true, annotation: false, jsdoc: false },
}
const inputOf = (entry) => [entry, `${entry}.ts`]
await build({ ...common, input: Object.fromEntries(entries.map(inputOf)), output })
// What every command needs goes into one file, so that the CLI starts sooner.
await build({
  ...common,
  external: [...common.external, /\/run-agent\.ts$/],
  input: Object.fromEntries([inputOf('node/cli/main')]),
  preserveEntrySignatures: 'allow-extension',
  output: { ...output, codeSplitting: { groups: [{ name: 'cli', tags: ['$initial'] }] } },
})
await build({ ...common, input: Object.fromEntries([inputOf('node/base/pack/pack')]), output })
await buildPack({
  entry: 'node/cli/main',
  name: 'agent',
  loader: 'node/agent.js',
  eager: onPathOfFirstTask,
  // Those of scripts/starling.
  flags: ['--no-warnings', '--max-semi-space-size=4', '--no-parallel-scavenge'],
  startsWith: [
    'node/cli/agent-verbs.ts',
    'node/agent/run-agent.ts',
    'node/tasks/runtime/process/process.ts',
    'node/tasks/runtime/docker/docker.ts',
  ],
  options: common,
  output,
})
await buildPack({
  entry: 'node/features/discovery/process',
  name: 'discovery',
  loader: 'node/features/discovery/process.js',
  flags: nodeFlags,
  options: common,
  output,
})
cpSync('scripts/building/main.mjs', 'dist/node/main.js')
// Agents keep a copy of this one, so it shares no file with the others.
await build({
  ...common,
  input: Object.fromEntries([inputOf('node/base/archive/process')]),
  output,
})
// Programs import this one. On its own it does not split the chunks of the CLI, which would then start slower.
await build({
  ...common,
  input: Object.fromEntries([inputOf('node/client/main')]),
  output: { ...output, chunkFileNames: 'node/client/[name]-[hash].js' },
})
const declarations = await readFile('node/client/package.d.ts', 'utf8')
writeFileSync(
  'dist/node/client/main.d.ts',
  declarations.replaceAll('../docs/', '../../docs/').replace(/(?:\.d)?\.ts'/g, ".js'"),
)
cpSync('node/client/public-types.ts', 'dist/node/client/public-types.d.ts')
for (const path of globSync(assets, { exclude: ['node/console/**'] })) cpSync(path, `dist/${path}`)
const { listPackages } = await import('../node/features/packages/sources.ts')
writeFileSync('dist/node/features/packages/catalog.json', JSON.stringify(await listPackages()))
await import('./build-console.mjs')
const { name, version, type } = JSON.parse(await readFile('package.json', 'utf8'))
writeFileSync('dist/package.json', `${JSON.stringify({ name, version, type })}\n`)
// What was written while this ran is newer.
utimesSync('dist/package.json', startedAt, startedAt)
