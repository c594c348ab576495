/** Simulated runs: opens the timeline of one, and then all pages of the console show it at any of its moments. */

import { signal } from '@preact/signals'
import { counted } from '../../client/units.ts'
import { linkTo } from '../data/address.ts'
import { harmless } from '../data/outside-text.ts'
import { Opening, Section } from '../parts/section.tsx'
import { type State, StateShape } from '../parts/state.tsx'
import { seconds, show, shownRun } from './shown-run.tsx'
import './simulations.css'
import { readTimeline, type Timeline } from './timeline.ts'

export function SimulationsPage() {
  const run = shownRun.value
  return run === undefined ? <NoRun /> : <ShownRun run={run} />
}

function NoRun() {
  return (
    <>
      <Opening more={about}>No simulation is open.</Opening>
      <div class="stack">
        <FileChoice word="Open a timeline" />
        <Section title="Run a simulation">
          <pre class="cmd">starling sim --scenario rack-loss --report out</pre>
          <p class="quiet">It writes out/timeline.jsonl. The file can be opened during the run.</p>
        </Section>
      </div>
    </>
  )
}

const about =
  'The simulator runs the same agents on thousands of machines, injects faults, and checks the guarantees. ' +
  'It writes a file that this page opens.'

function ShownRun({ run }: { run: Timeline }) {
  const { head, moments, end } = run
  const { nodes, jobs, atMs } = moments.at(-1)!
  const { state, say } = verdictOf(run)
  const size = `${counted(nodes.length, 'node')}, ${counted(jobs.length, 'job')}, ${seconds(atMs)}.`
  return (
    <>
      <Opening
        more={`${harmless(head.about)} ${size}`}
        actions={
          <a class="btn main" href={linkTo('')}>
            Open overview
          </a>
        }
      >
        <StateShape state={state} /> {say}
      </Opening>
      <div class="stack">
        {end !== undefined && end.findings.length > 0 && (
          <Section title="Violations">
            <ul>
              {end.findings.map((finding) => (
                <li key={finding}>{harmless(finding)}</li>
              ))}
            </ul>
          </Section>
        )}
        <Section title="Reproduce">
          <pre class="cmd">{harmless(head.command)}</pre>
        </Section>
        <FileChoice word={end === undefined ? 'Reload the file' : 'Open another'} />
      </div>
    </>
  )
}

function verdictOf({ head, end }: Timeline): { state: State; say: string } {
  const name = harmless(head.name)
  if (end === undefined) return { state: 'working', say: `${name} is incomplete.` }
  if (end.verdict === 'passed') return { state: 'healthy', say: `${name} passed.` }
  if (end.verdict === 'interrupted') return { state: 'gone', say: `${name} was interrupted.` }
  return { state: 'failing', say: `${name} violated a guarantee.` }
}

const isOver = signal(false)
const problem = signal<string | undefined>(undefined)

function FileChoice({ word }: { word: string }) {
  return (
    <label
      class={isOver.value ? 'drop over' : 'drop'}
      onDragOver={(event) => {
        event.preventDefault()
        isOver.value = true
      }}
      onDragLeave={() => {
        isOver.value = false
      }}
      onDrop={(event) => {
        event.preventDefault()
        isOver.value = false
        void open(event.dataTransfer?.files[0])
      }}
    >
      <input
        type="file"
        accept=".jsonl"
        onChange={({ currentTarget }) => {
          void open(currentTarget.files?.[0])
          currentTarget.value = ''
        }}
      />
      <span class="btn">{word}</span>
      <span class="quiet">or drop the file here. It stays in this browser.</span>
      {problem.value && (
        <b role="alert" class="failing">
          {problem.value}
        </b>
      )}
    </label>
  )
}

async function open(file: File | undefined): Promise<void> {
  if (file === undefined) return
  try {
    show(await readTimeline(file))
    problem.value = undefined
  } catch (error) {
    problem.value = (error as Error).message
  }
}
