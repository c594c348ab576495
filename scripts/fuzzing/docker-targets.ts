/** Readers of what Docker's engine answers. */
import { labelsOf, readLabels } from '../../node/tasks/runtime/docker/engine/labels.ts'
import { Pull } from '../../node/tasks/runtime/docker/images/pull.ts'
import { LineAssembler } from '../../node/tasks/runtime/docker/lines.ts'
import { FrameReader, isFramed, TerminalReader } from '../../node/tasks/runtime/docker/output.ts'
import { type EngineUsage, groupsIn, readUsage } from '../../node/tasks/runtime/docker/usage.ts'
import { parseMounts } from '../../node/tasks/runtime/limits/cgroups.ts'
import { RuntimeFailure } from '../../node/tasks/runtime/runtime.ts'
import { asJson, type Format, halvesOf, ofJson, ofText, oneOf, type Target } from './target.ts'

function readEngineFrames(bytes: Buffer): unknown {
  const reader = new FrameReader()
  return halvesOf(bytes).flatMap((half) => reader.push(half))[0]
}

function readLog(bytes: Buffer): unknown {
  const [reader, lines] = [
    isFramed(bytes) ? new FrameReader() : new TerminalReader(),
    new LineAssembler(),
  ]
  return [...halvesOf(bytes).flatMap((half) => lines.push(reader.push(half))), ...lines.rest()][0]
}

const time = '2026-12-18T03:00:00.000000001Z'
const logs = [
  `\x01\0\0\0\0\0\0\x21${time} a\n\x02\0\0\0\0\0\0\x20${time} b`,
  `${time} a\r\n${time} b\r\n`,
]

function readPull(text: string): unknown {
  const pull = new Pull('nginx')
  try {
    for (const line of text.split(/\r\n?|\n/)) pull.take(line)
  } catch {
    // A pull takes any error while it reads for a failure of the engine.
    return undefined
  }
  pull.conclude('')
  return pull.progress()
}

const jsonLines: Format = {
  decode: (bytes) => JSON.parse(`[${bytes.toString().replaceAll('\n', ',')}]`),
  encode: (value) => Buffer.from(asJson(...[value].flat()).join('\r\n')),
}

const progress = asJson(
  { id: 'a', status: 'Pulling fs layer' },
  { id: 'a', status: 'Downloading', progressDetail: { current: 5, total: 10 } },
  { id: 'a', status: 'Extracting' },
)
const labels = labelsOf({
  cluster: 'c',
  node: 'n',
  allocation: 'a',
  job: 'j',
  slot: 1,
  task: 't',
  ports: { http: 80 },
})
const usage = {
  cpu_stats: { cpu_usage: { total_usage: 5e9 } },
  memory_stats: { usage: 9e6, stats: { inactive_file: 1e6 } },
}
const mounts = parseMounts('cgroup2 /a cgroup2 rw 0 0\ncgroup /b cgroup rw,cpu 0 0\n')

export const dockerTargets: readonly Target[] = [
  {
    name: 'docker-frames',
    samples: () => ['\x01\0\0\0\0\0\0\x03ab\n\x02\0\0\0\0\0\0\x01c'],
    read: readEngineFrames,
  },
  { name: 'docker-log', samples: () => logs, read: readLog },
  ofText('docker-pull', [progress.join('\r\n'), '{"error":"denied"}'], readPull, {
    isRefusal: oneOf(RuntimeFailure),
    format: jsonLines,
  }),
  // The engine is written in Go, where labels are a map of texts.
  ofJson('docker-labels', [labels], (value) => readLabels(textsIn(value))),
  ofJson(
    'docker-usage',
    [usage],
    (value) => readUsage(value as EngineUsage),
    oneOf(RuntimeFailure),
  ),
  ofText(
    'proc-cgroup',
    ['0::/docker/abc\n4:cpu,cpuacct:/docker/abc\n'],
    (text) => groupsIn(text, 'abc', mounts)[0],
  ),
]

function textsIn(value: unknown): { [label: string]: string } {
  return Object.fromEntries(
    Object.entries(value ?? {}).filter(([, each]) => typeof each === 'string'),
  )
}
