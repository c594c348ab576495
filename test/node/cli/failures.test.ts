import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import type { Allocation } from '../../../node/api/allocations.ts'
import type { Job } from '../../../node/api/jobs.ts'
import { showAllocations } from '../../../node/cli/ps.ts'
import { showStatus } from '../../../node/cli/status.ts'
import {
  failedAndAwaited,
  failuresOf,
  lastOutputs,
  newestOfSlots,
  presentFailures,
} from '../../../node/cli/text/failures.ts'

const test = suite('cli/failures')

const web = { id: 'web', type: 'service', count: 2, waiting: 1, failed: 0 } as Job

function allocation(id: string, slot: number, more: Partial<Allocation>): Allocation {
  const tasks = [{ name: 'main', state: 'exited', restarts: 0, reason: 'exited with 3' }]
  const seen = { state: 'running', proven: false, failures: 0, nodeId: 'n1', tasks }
  return { id, job: 'web', slot, ...seen, ...more } as Allocation
}

const reason = 'main: exited with 3'
const crashed = allocation('a', 0, { state: 'failed', reason })
const again = allocation('b', 0, { state: 'starting', failures: 1 })
const proven = allocation('c', 0, { proven: true, failures: 1 })
const stopping = allocation('d', 1, { state: 'stopping', reason: 'replaced' })

test('the failure before matters until the next allocation has proved itself', () => {
  const failures = failuresOf([crashed, again, stopping])
  assert.equal([...failures.keys()], [crashed, again])
  assert.equal(failures.get(again), { reason, allocation: crashed })
  assert.equal([...failuresOf([crashed, proven]).keys()], [crashed])
})

test('ps shows how the one before has failed until the next one is healthy', () => {
  const shown = (healthy: boolean) => {
    const next = {
      ...again,
      state: 'running',
      healthy,
      node: 'n1',
      ports: {},
      createdAt: 0,
    } as const
    return showAllocations([next], failuresOf([crashed, next]), 1000)
  }
  assert.match(shown(false), reason)
  assert.not.match(shown(true), 'exited')
})

test('status says where an earlier version may still run', () => {
  const old = allocation('old', 1, { state: 'lost', current: false, node: 'n3' })
  const job = { ...web, state: 'running', version: '2', spec: { tasks: [] } } as Job
  const rest = {
    runs: [],
    deployments: [],
    outputs: [],
    why: { job: 'web', steward: null, slots: [] },
  }
  const shown = showStatus({ job, allocations: [old], ...rest }, 1000)
  assert.match(shown, 'n3 does not answer, and may still run an earlier version until it is back')
})

function revertedStatus(allocations: Allocation[], slots: object[]): string {
  const job = { ...web, state: 'pending', version: '2', spec: { tasks: [] } }
  const deployments = [{ job: 'web', version: '2', state: 'reverted', runs: '1' }]
  const why = { job: 'web', steward: null, slots }
  return showStatus({ job, allocations, deployments, why, runs: [], outputs: [] }, 1000)
}

test('status says where a reverted version may still run', () => {
  const bad = allocation('bad', 1, { state: 'lost', current: false, node: 'n3', version: '2' })
  assert.match(revertedStatus([bad], []), 'n3 does not answer, and may still run version 2 until')
})

test('status points to `why` if a slot waits after a revert', () => {
  const waiting = { slot: 0, state: 'waiting', reason: 'quota: shop would be over its limit' }
  assert.match(revertedStatus([], [waiting]), '`starling why web`')
  assert.not.match(revertedStatus([], []), '`starling why web`')
})

test('status names the recovery of a volume whose node is gone, if it has a copy', () => {
  const job = { ...web, state: 'pending', version: '1', spec: { tasks: [] } }
  const why = { job: 'web', steward: null, slots: [] }
  const rest = { job, why, allocations: [], runs: [], deployments: [], outputs: [] }
  const lost = { id: 'v.data', node: 'n3', state: 'in-use', copyFailure: null, copiedAt: 500 }
  const shown = (volume) => showStatus({ ...rest, volumes: [{ ...lost, ...volume }] }, 1000)
  assert.match(shown({ isNodeHere: false }), '`starling volume recover v.data`')
  assert.not.match(shown({ isNodeHere: true }), 'recover')
  assert.not.match(shown({ isNodeHere: false, copiedAt: null }), 'recover')
})

test('a failed slot is shown while it waits for its next allocation', () => {
  assert.equal(failedAndAwaited([crashed, stopping], [web]), [crashed])
  assert.equal(failedAndAwaited([crashed, again], [web]), [])
  assert.equal(failedAndAwaited([crashed], [{ ...web, waiting: 0 }]), [])
  assert.equal(failedAndAwaited([crashed], []), [], 'its job was deleted')
})

test('a slot that the job no longer has is left out, and a system job has one on each node', () => {
  const other = allocation('e', 0, { nodeId: 'n2' })
  assert.equal(newestOfSlots([crashed, other, stopping], { ...web, count: 1 }), [other])
  assert.equal(newestOfSlots([crashed, other], { ...web, type: 'system' }), [crashed, other])
})

test('a failure matters until the slot is well, or somebody has submitted another version', () => {
  const first = { state: 'running', version: '1', current: true, proven: true } as const
  const good = allocation('good', 0, first)
  const bad = allocation('bad', 0, { state: 'failed', reason, version: '2', current: false })
  const shown = (version: string, ...all: Allocation[]) =>
    presentFailures(all, { ...web, version } as Job).map((each) => each.allocation.id)
  assert.equal(shown('2', good, bad), ['bad'], 'version 2 was reverted')
  assert.equal(shown('2', bad, good), ['bad'], 'the slot has got version 1 back')
  assert.equal(shown('3', good, bad), [], 'version 3 is what version 1 was')
  const next = allocation('next', 0, {
    state: 'starting',
    version: '3',
    failures: 2,
    current: true,
  })
  assert.equal(shown('3', bad, next), [], 'version 3 has not failed')
  const moved = { ...bad, version: '1', current: true }
  assert.equal(shown('1', good, moved), [], 'it failed elsewhere, and stays where it is well')
  assert.equal(shown('1', { ...good, proven: false }, moved), ['bad'])
  assert.equal(shown('2', moved, { ...next, version: '2' }), ['bad'], 'the change took no restart')
})

test('shows five lines without colours, and leaves out what cannot be read', async () => {
  const failures = [crashed, stopping].map((each) => ({ reason, allocation: each }))
  const read = async (id: string) => {
    if (id === 'd') throw new Error('its node is gone')
    return `1\n2\n3\n4\n\n5\n\u001b[31m6\u001b[0m\t!\n`
  }
  const lines = ['2', '3', '4', '5', '6 !']
  const outputs = await lastOutputs(read, [...failures, failures[0]!])
  assert.equal(outputs, [{ slot: 0, allocation: 'a', task: 'main', lines }])
})

test.run()
