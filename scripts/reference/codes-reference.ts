/** Generates docs/reference/codes.md from the catalogue of reason codes. */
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

export function codesReference(): string {
  return page('Codes', 'protocol/records/reasons.ts', [introduction, ...reasonsSection()])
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
