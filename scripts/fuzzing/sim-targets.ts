/** Parsers of the simulator's files: scenarios, traces, snapshots and jobs. */
import { dirname } from 'node:path'
import { parse } from 'yaml'
import { examineSnapshot } from '../../node/doctor/snapshot.ts'
import { snapshotFormat } from '../../protocol/contract/snapshot.ts'
import { FileProblem } from '../../sim/base/file-problem.ts'
import { parseExpectation } from '../../sim/scenario/expectation.ts'
import { parseScenario } from '../../sim/scenario/file.ts'
import { readTrace } from '../../sim/trace/trace.ts'
import { parseJobFile } from '../../sim/what-if/job-file.ts'
import { parseSnapshot } from '../../sim/what-if/snapshot-file.ts'
import { asJson, files, json, ofJson, ofText, scratchFile, type Target } from './target.ts'
import { cbor, said } from './wire-samples.ts'

const ofFile = { isRefusal: (error: unknown) => error instanceof FileProblem }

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
function traceTarget(name: string, format: string, ...names: string[]): Target {
  const sample = () => [names.flatMap((each) => files(`test/sim/trace/sample/${each}`)).join('\f')]
  const read = (text: string) => {
    const texts = text.split('\f')
    const paths = names.map((each, i) => scratchFile(each, texts[i] ?? ''))
    return readTrace(format, dirname(paths[0]!))
  }
  return ofText(name, sample, read, ofFile)
}

export const simTargets: readonly Target[] = [
  ofText(
    'scenario',
    () => asJson(...files('sim/scenario/library/*.yaml').map((text) => parse(text))),
    (text) => parseScenario(text, 'fuzzed.yaml'),
    {
      ...ofFile,
      format: json,
    },
  ),
  ofText('sim-expectation', ['detection.p99 <= 3.5s'], (text) =>
    [parseExpectation(text)].find((read) => !('reason' in read)),
  ),
  ofText(
    'sim-job-yaml',
    () => files('node/job-file/examples/*.yaml'),
    (text) => parseJobFile(text, 'fuzzed.yaml'),
    ofFile,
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
  traceTarget('trace-swf', 'swf', 'log.swf'),
  traceTarget('trace-dlrm', 'alibaba-dlrm-2025', 'disaggregated_DLRM_trace.csv'),
  traceTarget(
    'trace-gpu',
    'alibaba-gpu-2023',
    'openb_node_list_all_node.csv',
    'openb_pod_list_default.csv',
  ),
]
