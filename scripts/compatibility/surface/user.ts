/**
 * The process that uses the programs of a checkout and its agent, and sends the surface to `observe.ts`. It works in a
 * temporary directory, and `STARLING_API` names the agent.
 */
import { CheckoutProgram } from './checkout-program.ts'
import { describeCommands, rootCommandOf } from './commands.ts'
import { entry, named } from './entry.ts'
import { describeMetrics } from './metrics.ts'
import type { Observed } from './observe.ts'
import { describeOutputs } from './outputs.ts'
import { describeJob, describeRoutes, type OpenApi } from './routes.ts'
import { describeSchema, type JsonSchema } from './schemas.ts'
import { describeSettings } from './settings.ts'
import { ask, taskVariables } from './workload.ts'

const program = new CheckoutProgram(process.argv[2]!)
const root = await rootCommandOf(program)
const api: OpenApi = JSON.parse(await ask('/openapi.json'))
const { outputs, failed } = await describeOutputs(program)
const { scenarioSchema } = await program.load<{ scenarioSchema: { json: JsonSchema } }>(
  'sim/scenario/shape.ts',
)
const scenario = describeSchema(scenarioSchema.json)

const surface = new Map([
  ['commands', await describeCommands(program, root)],
  ['settings', await describeSettings(program, root)],
  ['job', describeJob(api)],
  ['scenario', entry({ flow: 'input', ...scenario.traits }, scenario.parts)],
  ['routes', describeRoutes(api)],
  ['outputs', outputs],
  ['metrics', describeMetrics(await ask('/metrics'))],
  ['environment', entry({ flow: 'output' }, named(taskVariables()))],
])
process.send!({ surface, failed } satisfies Observed, () => process.exit(0))
