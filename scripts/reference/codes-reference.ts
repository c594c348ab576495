/** Generates docs/reference/codes.md from the catalogues of reason codes and node conditions. */

import { globSync } from 'node:fs'
import { join } from 'node:path'
import { compareText } from '../../protocol/base/id.ts'
import type { ConditionKind } from '../../protocol/records/condition.ts'
import { nodeConditions } from '../../protocol/records/node-conditions.ts'
import { factSchemas } from '../../protocol/records/reason-facts.ts'
import {
  type CodeDescription,
  exitCodes,
  failureCodes,
  refusalCodes,
  startCodes,
  stopCodes,
  waitCodes,
} from '../../protocol/records/reasons.ts'
import { root } from '../cluster/checkout.ts'
import { code, fenced, page, table } from './markdown.ts'

const introduction =
  'The API reports each problem with a code for programs and a message for people. Codes are stable, and messages ' +
  'may change in any release. Later releases may add codes and facts, so handle a code that you do not know.'

const example = {
  refusal: 'cpu: needs 2500, 1100 free',
  cause: {
    code: 'insufficient-resources',
    shortages: [{ resource: 'cpu', needs: 2500, free: 1100 }],
    message: 'cpu: needs 2500, 1100 free',
  },
}

const places = [
  ['Allocation, task, job, run, deployment', '`reason`', '`cause`'],
  ['Task', '`failingCheck`', '`failingCheckCause`'],
  ['`why`: the job', '`note`', '`cause`, if the note says why instances wait'],
  ['`why`: an instance', '`reason`', '`cause`'],
  ['`why`: a candidate node', '`refusal`', '`cause`'],
  ['Plan: an instance', '`waitsFor`', '`cause`'],
  [
    'The events `allocation-changed`, `deployment-changed` and `slot-waiting`',
    '`reason`',
    '`cause`',
  ],
]

const reasonGroups: { readonly [title: string]: { readonly [name: string]: CodeDescription } } = {
  'Why an allocation was stopped': stopCodes,
  'Why an allocation, batch job or deployment failed': failureCodes,
  'Why a task ended': exitCodes,
  'Why a task could not start': startCodes,
  'Why a node refuses an instance': refusalCodes,
  'Why an instance waits': waitCodes,
}

export async function codesReference(): Promise<string> {
  return page('Codes', 'the catalogues of reasons and conditions', [
    introduction,
    'The HTTP API reference has the [codes of failed requests](http-api.md#errors).',
    ...(await conditionsSection()),
    ...reasonsSection(),
  ])
}

async function conditionsSection(): Promise<string[]> {
  const kinds: ConditionKind[] = Object.values(nodeConditions)
  for (const file of globSync(join(root, 'node/features/*/conditions.ts'))) {
    const { conditions } = await import(file)
    kinds.push(...Object.values<ConditionKind>(conditions))
  }
  const rows = kinds
    .sort((a, b) => compareText(a.code, b.code))
    .map((kind) => [code(kind.code), kind.severity, kind.meaning, kind.remedy])
  return [
    '## Node conditions',
    '`/readyz`, `starling nodes`, `starling doctor` and the console report these. Only the agent itself shows ' +
      '`stranger`, and only the doctor shows `outlet`. The troubleshooting guide lists the ' +
      '[conditions of tasks](../operations/troubleshooting.md#task-and-node-conditions).',
    table(['Code', 'Severity', 'Meaning', 'Remedy'], rows),
  ]
}

function reasonsSection(): string[] {
  const groups = Object.entries(reasonGroups).flatMap(([title, codes]) => [
    `### ${title}`,
    table(
      ['Code', 'Meaning', 'Facts'],
      Object.entries(codes).map(([name, { meaning, facts }]) => [
        code(name),
        meaning,
        facts.map(code).join(', '),
      ]),
    ),
  ])
  const facts = Object.entries(factSchemas).map(([name, { json }]) => [
    code(name),
    String(json.type),
    String(json.description),
  ])
  return [
    '## Reasons',
    'A reason is an object with a `code`, a `message` and the facts of that code. It stands beside a text field:',
    fenced('json', JSON.stringify(example, null, 2)),
    table(['Where', 'Text field', 'Reason'], places),
    'A code can also appear outside its group below. For example, a task that was stopped may have the reason of its ' +
      'allocation, and a task can fail to start with `policy-refused`.',
    ...groups,
    '### Facts',
    'Any fact may be absent, for example if an older agent wrote the reason.',
    table(['Fact', 'Type', 'Meaning'], facts),
  ]
}
