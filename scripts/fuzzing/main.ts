/** The command `scripts/fuzz-parsers`. */
import { mkdirSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { commandLine, wholeNumber, wrongUsage } from '../command-line.ts'
import { Fuzzer, hangMs } from './fuzzer.ts'
import { targets, usualBytesMax } from './targets.ts'

const usage = `usage: scripts/fuzz-parsers [OPTIONS] [NAME...]

Gives broken input to the decoders and parsers whose names begin with a NAME, or to all. It fails if one crashes,
takes more than ${hangMs} ms of CPU for an input, or changes the prototype of all objects.

  --seconds N   of CPU, which the targets share evenly (60)
  --inputs N    ends a target after so many inputs (no limit)
  --bytes N     the largest input (${usualBytesMax})
  --seed N      the same seed gives the same inputs (1)
  --out DIR     where inputs that fail are written (.starling/fuzz)

Targets: ${targets.map(({ name }) => name).join(' ')}
`

const { values, positionals } = commandLine(usage, {
  allowPositionals: true,
  options: {
    seconds: { type: 'string', default: '60' },
    inputs: { type: 'string', default: '9999999999' },
    bytes: { type: 'string', default: String(usualBytesMax) },
    seed: { type: 'string', default: '1' },
    out: { type: 'string', default: '.starling/fuzz' },
  },
})
const seconds = wholeNumber(usage, 'seconds', values.seconds, 1, 10_000_000)
const inputs = wholeNumber(usage, 'inputs', values.inputs, 1, 9_999_999_999)
const bytesMax = wholeNumber(usage, 'bytes', values.bytes, 4096, 2 ** 22)
const seed = wholeNumber(usage, 'seed', values.seed, 0, 2 ** 31)
for (const given of positionals)
  if (!targets.some(({ name }) => name.startsWith(given)))
    wrongUsage(usage, `no target is called ${given}`)
const chosen = targets.filter(
  ({ name }) => positionals.length === 0 || positionals.some((given) => name.startsWith(given)),
)

const say = (line: string) => process.stdout.write(`${line}\n`)
const total = { inputs: 0, findings: 0 }
for (const target of chosen) {
  const fuzzer = new Fuzzer(target, { seed, bytesMax })
  if (!(await fuzzer.acceptsASample())) {
    say(`${target.name} refuses all its samples`)
    total.findings++
    continue
  }
  const { counts, findings } = fuzzer
  await fuzzer.run(inputs, seconds / chosen.length)
  const share = (part: number) => ((100 * part) / counts.inputs).toFixed(1)
  say(
    `${target.name.padEnd(24)} ${String(counts.inputs).padStart(9)} inputs, ${share(counts.accepted)} % accepted, ` +
      `${share(counts.large)} % large, ${((1000 * counts.cpuMs) / counts.inputs).toFixed(1)} µs each`,
  )
  for (const [i, { kind, detail, input }] of [...findings.values()].entries()) {
    const file = join(values.out, `${target.name}-${seed}-${i}`)
    mkdirSync(values.out, { recursive: true })
    writeFileSync(file, input)
    say(`  ${kind}: ${detail}\n    ${input.length} bytes in ${file}`)
  }
  total.inputs += counts.inputs
  total.findings += findings.size
}
say(`${chosen.length} targets, ${total.inputs} inputs, ${total.findings} findings`)
process.exitCode = total.findings === 0 ? 0 : 1
