/** Parsers of the simulator's files: scenarios, traces, snapshots and jobs. */
import { parse } from 'yaml'
import { examineSnapshot } from '../../node/features/doctor/snapshot.ts'
import { snapshotFormat } from '../../protocol/contract/snapshot.ts'
import { FileProblem } from '../../sim/base/file-problem.ts'
import { parseExpectation } from '../../sim/scenario/expectation.ts'
import { scenarioIn } from '../../sim/scenario/file.ts'
import { readAlibabaDlrm } from '../../sim/trace/alibaba-dlrm.ts'
import { readAlibabaGpu } from '../../sim/trace/alibaba-gpu.ts'
import { readSwf } from '../../sim/trace/swf.ts'
import type { Open } from '../../sim/trace/table.ts'
import { parseSnapshot } from '../../sim/what-if/snapshot-file.ts'
import { asJson, files, json, ofJson, ofText, type Target } from './target.ts'
import { cbor, said } from './wire-samples.ts'

const ofFile = { isRefusal: (error: unknown) => error instanceof FileProblem }

const complaint = () => new FileProblem('fuzzed.yaml', 'is wrong')

/** The check places each member in a rack, so the samples have few members. */
function scenarios(): object[] {
  return files('sim/scenario/library/*.yaml')
    .map((text) => parse(text))
    .map((each) => ({ ...each, members: { ...each.members, count: 12 } }))
}

const forDoctor = { cordoned: false, draining: false, clockAheadMs: 0 }

/** Each has one record, so that a change often hits its body. */
function snapshots(): object[] {
  return said().records.map((bytes) => {
    const { signature: _, ...record } = cbor.decode(Buffer.from(bytes)) as {
      author: string
      signature: unknown
    }
    return {
      ...{
        format: snapshotFormat,
        at: 1_800_000_000_000,
        self: record.author,
        version: '1.0.0',
        digest: 'a1',
      },
      ...{
        config: {},
        nodes: [{ id: record.author, state: 'alive', incarnation: 1, ...forDoctor }],
        records: [record],
      },
    }
  })
}

/** A trace of several files is one text, with a form feed between them. */
function traceTarget(name: string, read: (open: Open) => unknown, ...names: string[]): Target {
  const samples = () => {
    const tables = names.map((each) =>
      files(`scripts/testbed/samples/traces/${each}`)[0]!.trim().split('\n'),
    )
    // A sample has the head and two rows of each file, which is enough for an order and a repeated name.
    const cut = ([head, ...rows]: string[], i: number) =>
      `${head}\n${rows[i % rows.length]}\n${rows[(i + 1) % rows.length]}\n`
    return tables
      .at(-1)!
      .slice(1)
      .map((_, i) => tables.map((lines) => cut(lines, i)).join('\f'))
  }
  const readText = (text: string) => {
    const texts = text.split('\f')
    return read((path) => ({ path, text: texts[names.indexOf(path)] ?? '' }))
  }
  return ofText(name, samples, readText, ofFile)
}

export const simTargets: readonly Target[] = [
  ofJson(
    'scenario',
    scenarios,
    (data) => scenarioIn({ data, complaint }, (same) => same),
    ofFile.isRefusal,
  ),
  ofText('sim-expectation', ['detection.p99 <= 3.5s'], (text) =>
    [parseExpectation(text)].find((read) => !('reason' in read)),
  ),
  ofText(
    'snapshot',
    () => asJson(...snapshots()),
    (text) => parseSnapshot(text, 'fuzzed.json'),
    { ...ofFile, format: json },
  ),
  ofJson('snapshot-doctor', snapshots, (value) =>
    [examineSnapshot(value)].find((report) => !('wrong' in report)),
  ),
  traceTarget('trace-swf', readSwf, 'log.swf'),
  traceTarget('trace-dlrm', readAlibabaDlrm, 'disaggregated_DLRM_trace.csv'),
  traceTarget(
    'trace-gpu',
    readAlibabaGpu,
    'openb_node_list_all_node.csv',
    'openb_pod_list_default.csv',
  ),
]
