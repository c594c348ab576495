/** What if: the consequences of changes, before anybody makes them. */
import { useEffect } from 'preact/hooks'
import { address } from '../data/address.ts'
import { jobs, nodes } from '../data/cluster.ts'
import { Opening, Section } from '../parts/section.tsx'
import { Builder } from './builder.tsx'
import { MovesMap } from './moves-map.tsx'
import {
  cancel,
  changes,
  isRunning,
  predict,
  prediction,
  progress,
  refusal,
  setChanges,
} from './prediction.ts'
import { Result } from './result.tsx'
import './what-if.css'
import { Button } from '../parts/controls.tsx'
import { sayPrediction, sayRest } from './words.ts'

export function WhatIfPage() {
  useAskedNode()
  const found = prediction.value
  return (
    <>
      <Opening
        more={
          found
            ? `${sayRest(found)} Nothing has been changed.`
            : 'The simulator uses a copy of the cluster state. Nothing is changed.'
        }
        actions={<Predict />}
      >
        {found
          ? sayPrediction(found, waitingNow())
          : 'Predict the effect of a change or a failure.'}
      </Opening>
      <Section title="Changes" note="applied in order">
        <Builder />
        {isRunning.value && <Progress />}
        {refusal.value !== '' && (
          <p class="failing" role="alert">
            {refusal.value}
          </p>
        )}
      </Section>
      {found && <MovesMap nodes={nodes.value.value ?? []} prediction={found} />}
      {found && <Result prediction={found} />}
    </>
  )
}

/** Those that wait already are no consequence of the changes. */
function waitingNow(): number {
  return (jobs.value.value ?? []).reduce((sum, { waiting }) => sum + waiting, 0)
}

/** `#/what-if?lose=n3` is the link from a node. */
function useAskedNode(): void {
  const lost = address.value.query.get('lose')
  useEffect(() => {
    if (lost !== null) setChanges([{ type: 'kill', nodes: [lost] }])
  }, [lost])
}

function Predict() {
  if (isRunning.value) return <Button onClick={cancel}>Cancel</Button>
  const isEmpty = changes.value.length === 0
  return (
    <>
      {isEmpty && <span class="quiet small">Add a change first</span>}
      <Button class="btn main" disabled={isEmpty} onClick={predict}>
        Predict
      </Button>
    </>
  )
}

function Progress() {
  const { done = 0, what = 'Copying the cluster state…' } = progress.value ?? {}
  return (
    <p class="progress" role="status">
      <progress value={done} aria-label="Progress" /> {what}
    </p>
  )
}
