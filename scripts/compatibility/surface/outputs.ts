/** Runs the command lines of `command-lines.ts`, and describes their exit codes and the JSON that they print. */
import { until } from '../../cluster/cluster.ts'
import type { CheckoutProgram } from './checkout-program.ts'
import { type CommandLine, commandLines } from './command-lines.ts'
import { type Entry, entry } from './entry.ts'
import { describeSamples } from './samples.ts'
import { ask, writeWorkload } from './workload.ts'

const settleMs = 30_000

export async function describeOutputs(
  program: CheckoutProgram,
): Promise<{ outputs: Entry; failed: string[] }> {
  writeWorkload()
  const outputs = entry({ flow: 'output' })
  const failed: string[] = []
  for (const each of commandLines) {
    const { line, exit: wanted = 0, depth = Infinity } = each
    // If this process hangs or crashes, its last output says where.
    process.stderr.write(`starling ${line}\n`)
    const { exit, out, err } = await program.run(line)
    if (wanted !== 'any' && exit !== wanted) {
      failed.push(`\`starling ${line}\` ended with ${exit} instead of ${wanted}: ${err.trim()}`)
      continue
    }
    const isJson = (line.includes('--json') || each.isJson) && out !== ''
    const { traits, parts } = isJson ? describeSamples(valuesIn(out), depth) : entry()
    outputs.parts.set(line, entry({ exit: wanted !== 'any' && exit, ...traits }, parts))
    await settle(each)
  }
  return { outputs, failed }
}

/** A command prints one value, or one after the other. Each begins a line, and what is inside is indented. */
function valuesIn(out: string): unknown[] {
  try {
    return [JSON.parse(out)]
  } catch {
    return out.split(/^(?=\{)/m).map((each) => JSON.parse(each))
  }
}

async function settle({ line, awaits }: CommandLine): Promise<void> {
  if (awaits === undefined) return
  const [path, holds] = awaits
  await until(async () => holds(JSON.parse(await ask(path))), `${holds} after ${line}`, settleMs)
}
