/** A slice of the controller fuzzer. */
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { runSeed } from '../../scripts/controller-fuzzer/run.ts'
import { subjects } from '../../scripts/controller-fuzzer/subjects.ts'

const test = suite('controller fuzzer')
const members = { membersMin: 3, membersMax: 5 }

test('a seed gives the same trace each time', async () => {
  const traceOf = async (seed: number): Promise<string[]> =>
    (await runSeed(seed, { ...members, subjects: Object.keys(subjects) })).trace
  const first = await traceOf(1)
  assert.not.equal(await traceOf(2), first)
  assert.equal(await traceOf(1), first)
})

test('S14 holds while the controllers delete things of each kind', async () => {
  const done = new Set<string>()
  for (let seed = 1; seed <= 50; seed++) {
    const { findings, counts } = await runSeed(seed, members)
    assert.equal([...findings], [], `scripts/fuzz --controllers --seeds 1 --seed ${seed}`)
    for (const what of counts.keys()) done.add(what)
  }
  for (const kind of ['backups', 'keys', 'machines', 'pushed files', 'snapshot archives'])
    assert.ok(done.has(`${kind} deleted`), kind)
  for (const kind of ['agents', 'certificates']) assert.ok(done.has(`${kind} replaced`), kind)
})

test('a namespace that was emptied goes, although the note of its owner expires meanwhile', async () => {
  const { findings, trace } = await runSeed(725_059, { membersMin: 3, membersMax: 7 })
  assert.equal([...findings], [])
  assert.ok(trace.some((line) => line.includes('writes -k8s:namespaces::o6')))
})

test('a namespace that returns after the note of its owner has expired gets its contents back', async () => {
  const { findings, trace } = await runSeed(783_134, { membersMin: 3, membersMax: 7 })
  assert.equal([...findings], [])
  assert.ok(trace.some((line) => line.includes('writes k8s:secrets:o45:o87')))
})

test('a dependent that waits for a restore is collected before the tombstone expires', async () => {
  const { findings, trace } = await runSeed(838_633, { membersMin: 3, membersMax: 7 })
  assert.equal([...findings], [])
  const deletions = trace.filter((line) => line.includes('-k8s:widgets.example.com:default:o140'))
  assert.is(deletions.length, 2)
})

test('a machine gets no volume while the agent that removes it is frozen', async () => {
  const { findings, counts } = await runSeed(806_419, { membersMin: 3, membersMax: 7 })
  assert.equal([...findings], [])
  assert.ok(counts.get('machines deleted'))
})

test('a node that missed a switch may lack a pod until its host has listed it', async () => {
  const { findings, counts } = await runSeed(809_096, { membersMin: 3, membersMax: 7 })
  assert.equal([...findings], [])
  assert.ok(counts.get('pods expected in lists'))
})

test('holders accept the records of a host that was retired while it returned', async () => {
  const { findings, counts } = await runSeed(813_356, { membersMin: 3, membersMax: 7 })
  assert.equal([...findings], [])
  assert.ok(counts.get('switches to 2 holders'))
})

test('a host that restarted alone need not have listed its pods', async () => {
  const { findings, counts } = await runSeed(783_144, { membersMin: 3, membersMax: 7 })
  assert.equal([...findings], [])
  assert.ok(counts.get('switches to 2 holders'))
})

test.run()
