/** The rules of the house, as a test. The formatter keeps the layout regular enough to check by line. */
import { globSync, readFileSync } from 'node:fs'
import { dirname, join, normalize } from 'node:path'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { keyPrefixes } from '../protocol/records/kinds.ts'

const tidy = suite('tidy')

interface Source {
  path: string
  text: string
  lines: string[]
}

const rooms = '{protocol,node,sim,test,scripts}'
const sources: Source[] = globSync(`${rooms}/**/*.{ts,tsx}`)
  .sort()
  .map((path) => {
    const text = readFileSync(path, 'utf8')
    return { path, text, lines: text.split('\n') }
  })
const product = sources.filter(({ path }) => !path.startsWith('test/'))
const inProtocol = sources.filter(({ path }) => path.startsWith('protocol/'))

/** Comments and texts may name what code may not. */
function codeOf(text: string): string {
  return text
    .replace(/\/\*[\s\S]*?\*\//g, (comment) => comment.replace(/[^\n]/g, ' '))
    .replace(/(^|[^:'"`\\])\/\/[^\n]*/g, '$1')
    .replace(/'(?:[^'\\\n]|\\.)*'/g, "''")
}

function importsOf({ path, text }: Source): { target: string; typeOnly: boolean }[] {
  const found = text.matchAll(/^(?:import|export)\s+(type\s)?[^;(=']*?\sfrom '([^']+)'/gms)
  const bare = text.matchAll(/^import '([^']+)'/gm)
  const relative = (name: string) =>
    name.startsWith('.') ? normalize(join(dirname(path), name)) : name
  return [
    ...[...found].map((match) => ({
      target: relative(match[2]!),
      typeOnly: match[1] !== undefined,
    })),
    ...[...bare].map((match) => ({ target: relative(match[1]!), typeOnly: false })),
  ]
}

function complaints(check: (source: Source) => string[], of: Source[] = sources): string[] {
  return of.flatMap((source) => check(source).map((complaint) => `${source.path}: ${complaint}`))
}

function none(found: string[]): void {
  assert.equal(found, [], found.join('\n'))
}

tidy('there are sources to check', () => {
  assert.ok(inProtocol.length > 20)
})

tidy('every library that the product imports is a production dependency', () => {
  const declared = ['package.json', 'scripts/bundled/package.json'].flatMap((file) =>
    Object.keys(JSON.parse(readFileSync(file, 'utf8')).dependencies),
  )
  const undeclared = (source: Source) =>
    importsOf(source)
      .filter(({ target, typeOnly }) => !typeOnly && !/^(node[:/]|protocol\/|sim\/)/.test(target))
      .map(({ target }) => target)
      .filter((target) => !declared.some((name) => `${target}/`.startsWith(`${name}/`)))
  none(
    complaints(
      undeclared,
      product.filter(({ path }) => !path.startsWith('scripts/')),
    ),
  )
})

const timetables = 'protocol/placement/timetable/'

tidy('sim → protocol ← node', () => {
  const allowed: { [top: string]: RegExp } = {
    protocol: /^protocol\//,
    node: /^(node\/|protocol\/|[^.])/,
    sim: /^(sim\/|protocol\/|node:|yaml$|p-queue$)/,
  }
  const forbidden: { [top: string]: RegExp } = { node: /^(sim|test|scripts)\//, sim: /^node\// }
  none(
    complaints((source) => {
      const top = source.path.split('/')[0]!
      return importsOf(source)
        .map(({ target }) => target)
        .filter((target) => target !== 'croner' || source.path !== `${timetables}cron.ts`)
        .filter((target) => !(allowed[top]?.test(target) ?? true) || forbidden[top]?.test(target))
        .map((target) => `imports ${target}`)
    }),
  )
})

tidy(
  'base ← records ← {timekeeping, membership, replication, placement, discovery} ← the rest',
  () => {
    const modules = ['timekeeping', 'membership', 'replication', 'placement', 'discovery']
    const mayUse = (room: string, other: string) =>
      other === room || other === 'base' || (other === 'records' && room !== 'base')
    none(
      complaints((source) => {
        const room = source.path.split('/')[1]!
        if (!['base', 'records', ...modules].includes(room)) return []
        return importsOf(source)
          .filter(({ target, typeOnly }) => target.startsWith('protocol/') && !typeOnly)
          .filter(({ target }) => !mayUse(room, target.split('/')[1]!))
          .map(({ target }) => `imports ${target}`)
      }, inProtocol),
    )
  },
)

/** In the order of node/README.md and of docs/internals/architecture.md. */
const layers = 'base http cluster tasks data api client features compat agent cli console'.split(
  ' ',
)

tidy('a layer of node/ imports only the layers before it, types included', () => {
  const rankOf = (path: string) => [...layers, 'main.ts'].indexOf(path.split('/')[1]!)
  none(
    complaints(
      ({ path, text }) => {
        if (rankOf(path) < 0) return ['is in no layer']
        return [...text.matchAll(/(?:from |import\(|^import )'(\.[^']+)'/gm)]
          .map((match) => normalize(join(dirname(path), match[1]!)))
          .filter((target) => target.startsWith('node/') && rankOf(target) > rankOf(path))
          .map((target) => `imports ${target}`)
      },
      product.filter(({ path }) => path.startsWith('node/')),
    ),
  )
})

tidy('a directory of node/compat/ imports no other but shared/, types included', () => {
  const partOf = (path: string) => /^node\/compat\/([^/]+)\//.exec(path)?.[1]
  none(
    complaints(
      ({ path, text }) =>
        [...text.matchAll(/(?:from |import\(\s*|new URL\(\s*|^import )'(\.[^']+)'/gm)]
          .map((match) => normalize(join(dirname(path), match[1]!)))
          .filter((target) => target.startsWith('node/compat/'))
          .filter((target) => partOf(target) !== 'shared' && partOf(target) !== partOf(path))
          .map((target) => `imports ${target}`),
      product.filter(({ path }) => partOf(path) !== undefined),
    ),
  )
})

tidy('the map and the architecture page list the layers of node/ in their order', () => {
  for (const page of ['node/README.md', 'docs/internals/architecture.md']) {
    const listed = readFileSync(page, 'utf8').matchAll(/^\| `(?:node\/)?(\w+)\/` \|/gm)
    assert.equal(
      [...listed].map((match) => match[1]),
      layers,
      page,
    )
  }
})

tidy('the console and what it imports load no module of Node.js', () => {
  const byPath = new Map(product.map((source) => [source.path, source]))
  const loaded = new Set(product.filter(({ path }) => path.startsWith('node/console/')))
  const loadedBy = (source: Source): string[] =>
    importsOf(source).flatMap(({ target, typeOnly }) => (typeOnly ? [] : target))
  for (const source of loaded)
    for (const target of loadedBy(source)) if (byPath.has(target)) loaded.add(byPath.get(target)!)
  assert.ok(loaded.has(byPath.get('node/client/streams.ts')!))
  none(
    complaints(
      (source) => loadedBy(source).filter((target) => target.startsWith('node:')),
      [...loaded],
    ),
  )
})

tidy('only the simulator and tests import protocol/quiet/', () => {
  none(
    complaints(
      (source) =>
        importsOf(source)
          .filter(({ target }) => target.startsWith('protocol/quiet/'))
          .map(({ target }) => `imports ${target}`),
      product.filter(({ path }) => !/^(sim|protocol\/quiet)\//.test(path)),
    ),
  )
})

tidy('node/ loads node:http in one place, which saves memory', () => {
  none(
    complaints(
      (source) =>
        importsOf(source)
          .filter(({ target, typeOnly }) => /^node:https?$/.test(target) && !typeOnly)
          .map(({ target }) => `imports ${target} instead of node/base/http.ts`),
      product.filter(({ path }) => path.startsWith('node/')),
    ),
  )
})

/** The files of node/ that may call `setInterval`, by their reason. None of them reconciles state. */
const intervals = {
  'it runs in a browser': ['console/'],
  'the heartbeat of one connection or child process': [
    'api/exec/talk.ts',
    'compat/kubernetes/streams/spdy.ts',
    'compat/mesos/executor/session.ts',
    'compat/mesos/operator/subscribers.ts',
    'features/discovery/socket-maker.ts',
    'features/ingress/worker/process.ts',
    'features/ingress/workers.ts',
    'http/event-stream.ts',
  ],
  'the timeouts of proxied connections': [
    'features/discovery/datagram-proxy.ts',
    'features/ingress/proxy/front.ts',
    'features/ingress/proxy/router.ts',
  ],
  'it ends with one request': [
    'api/job-logs.ts',
    'compat/dcos/store/batch.ts',
    'compat/mesos/scheduler/launch.ts',
    'features/mesh/tunnel/probes.ts',
    'tasks/runtime/files.ts',
  ],
  'it samples a stream at a fixed rate': [
    'features/autoscale/traffic/meters.ts',
    'features/ingress/worker/spool.ts',
    'tasks/runtime/process/log/watch.ts',
  ],
}

tidy('background work in node/ is a controller, and no interval', () => {
  const allowed = Object.values(intervals).flatMap((files) => files.map((file) => `node/${file}`))
  const using = product
    .filter(({ path, text }) => path.startsWith('node/') && /\bsetInterval\b/.test(text))
    .map(({ path }) => path)
  none(using.filter((path) => !allowed.some((each) => path.startsWith(each))))
  none(
    allowed
      .filter((each) => !using.some((path) => path.startsWith(each)))
      .map((each) => `${each} needs no exemption`),
  )
})

tidy('the agent and its performer name no feature', () => {
  const generic = product.filter(({ path }) =>
    /^node\/agent\/(agent|perform|feature-set|node-reporter)\.ts$/.test(path),
  )
  assert.is(generic.length, 4)
  // The record of features may only be passed on as a whole.
  const naming = /'\.\.\/(features|compat)\/|#features[.[]|= this\.#features\b|\bFeatures\[/
  none(complaints(({ lines }) => lines.filter((line) => naming.test(line)), generic))
})

tidy('protocol/ has no clock, chance, world or waiting in it', () => {
  const banned =
    /(?<![.\w])process\.|\b(Date|Math\.(random|log\w*|exp\w*|pow|sin|cos|tan|sqrt)|setTimeout|setInterval|setImmediate|queueMicrotask|console|Buffer|crypto|performance|Promise|async|await|Intl|localeCompare|toLocale\w+|globalThis|fetch|require)\b/
  none(
    complaints(
      ({ path, text }) =>
        codeOf(text)
          .split('\n')
          .flatMap((line, i) => {
            // A date that is made from a given time reads no clock.
            const given = /\bnew Date\((?!\))|\bDate\.(UTC|parse)\(/g
            const found = banned.exec(path.startsWith(timetables) ? line.replace(given, '(') : line)
            return found ? [`${i + 1}: ${found[0]}`] : []
          }),
      inProtocol,
    ),
  )
})

tidy('the keys of records are written in one file', () => {
  const names = keyPrefixes.join('|')
  const key = new RegExp(`['\`](${names})(?!main)`)
  none(
    complaints(
      ({ path, lines }) =>
        path === 'protocol/records/kinds.ts'
          ? []
          : lines.flatMap((line, i) => (key.test(line) ? [`${i + 1}: ${line.trim()}`] : [])),
      product.filter(({ path }) => !path.startsWith('scripts/')),
    ),
  )
})

/** These read the errors of other programs and libraries, which have no codes. */
const readersOfForeignErrors = [
  'node/cluster/network/watched-transport.ts',
  'node/cluster/storage/',
  'node/features/discovery/service-network.ts',
  'node/http/yaml.ts',
  'node/tasks/runtime/docker/',
  'node/tasks/runtime/effect-failure.ts',
  'protocol/placement/timetable/timetable.ts',
  // The wording of field errors is that of Kubernetes, which fixes it.
  'node/compat/kubernetes/objects/refusals.ts',
]

const sentenceField = String.raw`\b(?:message|detail|reason)[!?]?`
const textMethod =
  '(?:startsWith|endsWith|includes|indexOf|match|matchAll|search|split|replace|replaceAll)'
const sentenceMatches = [
  // The argument must contain a word, so that taking the first line is allowed.
  new RegExp(
    String.raw`${sentenceField}\.${textMethod}\(\s*(?:'[^'\n]*|\x60[^\x60\n]*|/[^/\n]*)[A-Za-z]{3}`,
  ),
  new RegExp(String.raw`\.(?:test|exec)\((?:[\w#.?!]*|\(\w+ as \w+\)\.)${sentenceField}\)`),
  // A text without a space is a code.
  new RegExp(String.raw`${sentenceField} [!=]== ['\x60][^'\x60\n]* `),
]

function matchesSentence(line: string): boolean {
  return sentenceMatches.some((pattern) => pattern.test(line))
}

tidy('the usual forms of matching a sentence are recognised', () => {
  const matching = [
    "error.message.endsWith('has run yet')",
    "detail?.startsWith('no route ')",
    "error.message.replace(/^no agent at/, '')",
    '/did you mean/.exec(this.#mistake.message)',
    'pattern.test((error as Error).message)',
    "reason === 'a new version replaces it'",
  ]
  const harmless = ["reason.split('\\n')[0]", "reason === 'preempted'", 'pattern.test(name)']
  assert.equal([...matching, ...harmless].filter(matchesSentence), matching)
})

tidy('code decides by codes, and never by a message, detail or reason', () => {
  const exempt = ['protocol/records/older-reasons.ts', ...readersOfForeignErrors]
  const checked = product.filter(({ path }) => !path.startsWith('scripts/'))
  const matchesIn = ({ lines }: Source): string[] =>
    lines.flatMap((line, i) => (matchesSentence(line) ? [`${i + 1}: ${line.trim()}`] : []))
  const matching = checked.filter((source) => matchesIn(source).length > 0)
  none(
    complaints(
      matchesIn,
      matching.filter(({ path }) => !exempt.some((each) => path.startsWith(each))),
    ),
  )
  none(
    exempt
      .filter((each) => !matching.some(({ path }) => path.startsWith(each)))
      .map((each) => `${each} needs no exemption`),
  )
})

tidy('directories do not import each other in a circle', () => {
  const imports = new Map<string, Set<string>>()
  for (const source of sources) {
    const directory = dirname(source.path)
    const targets = importsOf(source)
      .filter(({ target, typeOnly }) => !typeOnly && /\.tsx?$/.test(target))
      .map(({ target }) => dirname(target))
      .filter((target) => target !== directory)
    imports.set(directory, new Set([...(imports.get(directory) ?? []), ...targets]))
  }
  none(circles(imports))
})

tidy('files do not import each other in a cycle when they are loaded', () => {
  const loadedBy = (source: Source) =>
    importsOf(source).flatMap(({ target, typeOnly }) => (typeOnly ? [] : target))
  none(circles(new Map(product.map((source) => [source.path, new Set(loadedBy(source))]))))
})

/** Takes away, again and again, who imports none of the others or is imported by none: what is left are circles. */
function circles(imports: ReadonlyMap<string, ReadonlySet<string>>): string[] {
  const left = new Map(imports)
  const targetsOf = (directory: string) =>
    [...left.get(directory)!].filter((each) => left.has(each))
  for (let size = -1; size !== left.size;) {
    size = left.size
    for (const directory of left.keys()) {
      const isImported = [...left.values()].some((targets) => targets.has(directory))
      if (!isImported || targetsOf(directory).length === 0) left.delete(directory)
    }
  }
  return [...left.keys()].map(
    (directory) => `${directory} imports ${targetsOf(directory).join(', ')}`,
  )
}

tidy('a function fits on a screen', () => {
  none(complaints(({ lines }) => longFunctions(lines), product))
})

function longFunctions(lines: string[]): string[] {
  const start =
    /^(\s*)(?:export )?(?:async )?(?:static |override |readonly )*(?:(?:get |set )?#?\w+\([^)]*$|(?:get |set )?#?\w+\(.*\{$|function\*? \w+.*|(?:const|let) \w+ = (?:async )?\(.*=> \{$)/
  const keyword = /^\s*(?:if|for|while|switch|return|else|await|describe|suite)\b/
  return lines.flatMap((line, i) => {
    const indent = start.exec(line)?.[1]
    if (indent === undefined || keyword.test(line)) return []
    const end = new RegExp(`^${indent}(?:\\}[,)]*|\\),?)$`)
    const length = lines.slice(i).findIndex((each) => end.test(each)) + 1
    // What ends with a parenthesis is a call.
    const isFunction = !lines[i + length - 1]?.includes(')')
    return isFunction && length > 70 ? [`${i + 1}: a function of ${length} lines`] : []
  })
}

tidy('lines fit', () => {
  none(
    complaints(
      ({ lines }) =>
        lines.flatMap((line, i) =>
          line.length > 120 && !/^ +\/.*\/$/.test(line) ? [`${i + 1}: too long`] : [],
        ),
      sources,
    ),
  )
})

tidy('every file of the product opens with what it is about', () => {
  none(
    complaints(
      ({ text }) => (/^(#![^\n]*\n)?(\/\*\*|\/\/)/.test(text) ? [] : ['no header']),
      product,
    ),
  )
})

tidy('nothing unfinished, no debris', () => {
  const debris = /\b(TODO|FIXME|XXX|HACK)\b|console\.log\(|\bdebugger\b|\.only\(/
  const self = 'test/tidy.test.ts'
  none(
    complaints(({ path, lines }) =>
      path === self
        ? []
        : lines.flatMap((line, i) => (debris.test(line) ? [`${i + 1}: ${line.trim()}`] : [])),
    ),
  )
  none(complaints(({ text }) => (/^export default/m.test(text) ? ['a default export'] : [])))
})

tidy('names say what a thing is', () => {
  const vague = /(^|[-/])(utils?|helpers?|manager|misc|common)(\.ts|[-/])/
  none(complaints(({ path }) => (vague.test(path) ? ['a vague name'] : [])))
  none(
    complaints(({ text }) => {
      const found = /^\s*(?:export )?(?:const )?(?:enum|namespace) \w+/m.exec(codeOf(text))
      return found ? [found[0].trim()] : []
    }),
  )
})

tidy('each test file runs its tests', () => {
  none(
    complaints(({ path, text }) =>
      path.endsWith('.test.ts') && !/\.run\(\)/.test(text) ? ['never calls .run()'] : [],
    ),
  )
})

tidy('each file is used by another', () => {
  const entries =
    /^(node\/(client\/)?main|sim\/main|node\/console\/(terminal\/)?main)\.tsx?$|^scripts\/|\.(test|d)\.ts$/
  const imported = new Set(
    sources.flatMap((source) => importsOf(source).map(({ target }) => target)),
  )
  const dynamic = sources.flatMap(({ path, text }) =>
    [...text.matchAll(/(?:import\(|new URL\()'(\.[^']+)'/g)].map((match) =>
      normalize(join(dirname(path), match[1]!)),
    ),
  )
  for (const path of dynamic) imported.add(path)
  none(complaints(({ path }) => (entries.test(path) || imported.has(path) ? [] : ['unused'])))
})

tidy('test → scripts, never back', () => {
  // These find test files to run them. The recorder runs those of an earlier release, and writes test fixtures.
  const runners =
    /^scripts\/(test\.ts|testing\/|trials\/servers\/steps|record-release\.ts|compatibility\/stored\/record-samples\.ts)/
  const pathIntoTests = /(?:['"`\s=]|\.\/|\}\/|\$\w+\/)test\/[\w*$]|\broot, 'test'/
  const isComment = /^\s*(\/\*|\*|\/\/|#)/
  const launchers = globSync('scripts/**/*', { withFileTypes: true })
    .filter((entry) => entry.isFile() && /^[^.]+(\.sh|\.mjs)?$/.test(entry.name))
    .map((entry) => join(entry.parentPath, entry.name))
    .map((path) => {
      const text = readFileSync(path, 'utf8')
      return { path, text, lines: text.split('\n') }
    })
  const scripts = [...sources.filter(({ path }) => path.startsWith('scripts/')), ...launchers]
  none(
    complaints((source) => {
      if (runners.test(source.path))
        return importsOf(source)
          .filter(({ target }) => target.startsWith('test/'))
          .map(({ target }) => `imports ${target}`)
      return source.lines.filter((line) => !isComment.test(line) && pathIntoTests.test(line))
    }, scripts),
  )
})

tidy.run()
