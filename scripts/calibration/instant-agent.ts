/**
 * An agent whose tasks count as started at once, without a process. It writes allocation records as fast as many hosts
 * would together. It takes `agent` and flags with values, like `scripts/starling`.
 */
import { runAgent } from '../../node/agent/run-agent.ts'
import {
  createProcessRuntime,
  type ProcessRuntime,
  type ProcessRuntimeOptions,
} from '../../node/tasks/runtime/process/process.ts'

function createInstantRuntime(options: ProcessRuntimeOptions): ProcessRuntime {
  const runtime = createProcessRuntime(options)
  runtime.start = async () => ({ pid: null, containerId: null })
  return runtime
}

const words = process.argv.slice(3)
const flags: { [name: string]: string } = {}
for (let i = 0; i < words.length; i += 2) flags[words[i]!.slice('--'.length)] = words[i + 1]!
await runAgent(flags, async () => ({ createProcessRuntime: createInstantRuntime }))
