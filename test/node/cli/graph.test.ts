import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import type { Job } from '../../../node/api/jobs.ts'
import { asDot, asMermaid, asTrees, relatedTo } from '../../../node/cli/text/graph.ts'

const graph = suite('the graph of jobs')

const job = (id: string, state: string, more: object = {}) =>
  ({ id, state, spec: { id, ...more } }) as unknown as Job

const diamond = [
  job('a', 'complete'),
  job('b', 'running', { after: { jobs: ['a'], when: 'all-succeeded' } }),
  job('c', 'running', { after: { jobs: ['a'], when: 'any-failed' } }),
  job('d', 'pending', { after: { jobs: ['b', 'c'], when: 'all-succeeded' } }),
  job('e', 'pending', { needs: ['d', 'db'] }),
  job('alone', 'running'),
]

graph('on a terminal, what follows a job is drawn once', () => {
  assert.is(
    asTrees(diamond),
    [
      'a (complete)',
      '├─ b (running)',
      '│  └─ d (pending)',
      '│     └─ e (pending)',
      '└─ c (running)',
      '   └─ d (pending) …',
      'db (not found)',
      '└─ e (pending)',
      '',
    ].join('\n'),
  )
  assert.is(asTrees([job('alone', 'running')]), '')
})

graph('for Graphviz and Mermaid', () => {
  assert.match(asDot(diamond), /^digraph jobs \{\n {2}"a" -> "b" \[label="all-succeeded"\]\n/)
  const mermaid = asMermaid(diamond)
  assert.match(mermaid, /^flowchart TD\n {2}j0\["a"\]\n {2}j1\["b"\]\n/)
  assert.match(mermaid, /\n {2}j0 -->\|any-failed\| j2\n/)
})

graph('a schedule that follows another', () => {
  const report = job('report', 'scheduled', { schedule: { after: ['import'] } })
  const jobs = [job('import', 'scheduled', { schedule: { every: '1h' } }), report]
  assert.is(asTrees(jobs), 'import (scheduled)\n└─ report (scheduled)\n')
  assert.match(asMermaid(jobs), /-->\|each run, all-succeeded\| j1\n/)
})

graph('of one job: what it waits for, and what waits for it', () => {
  const related = (id: string) => relatedTo(id, diamond).map((each) => each.id)
  assert.equal(related('b'), ['a', 'b', 'd', 'e'])
  assert.equal(related('a'), ['a', 'b', 'c', 'd', 'e'])
  assert.equal(related('alone'), ['alone'])
})

graph.run()
