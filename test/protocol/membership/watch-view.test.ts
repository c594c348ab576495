/** What members tell of those that they watch, while one dies and while nobody does. */
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import type { WatchView } from '../../../protocol/contract/watch.ts'
import { viewWatch } from '../../../protocol/views/watch.ts'
import { Members } from '../worlds/members.ts'

const watch = suite('watch view')

function clusterOf(names: string): Members {
  const cluster = new Members()
  for (const name of names) cluster.start(name, { join: name === 'a' ? [] : ['a'] })
  cluster.network.advance(5000)
  return cluster
}

function seenAt(cluster: Members, member: string, subject: string): WatchView {
  const { parts } = cluster.membership(member)
  return viewWatch(member, subject, parts, cluster.network.now)
}

watch('in a small cluster everybody watches everybody, and all answer', () => {
  const cluster = clusterOf('abcde')
  const { observers, finding } = seenAt(cluster, 'c', 'b')
  assert.equal([...observers].sort(), ['a', 'c', 'd', 'e'])
  assert.is(finding?.state, 'answers')
  assert.ok(finding!.silentMs < 5000, `${finding!.silentMs}`)
  assert.is(seenAt(cluster, 'b', 'b').finding, undefined)
})

watch('who is silent is asked for, then suspected for a while, then watched by nobody', () => {
  const cluster = clusterOf('abcde')
  cluster.network.silence('b')
  const states = new Set<string>()
  const left: number[] = []
  const isWatched = (member: string) => cluster.stateAt(member, 'b') !== 'down'
  while ([...'acde'].every(isWatched)) {
    for (const member of 'acde') {
      const { state, deadInMs } = seenAt(cluster, member, 'b').finding!
      states.add(state)
      if (deadInMs !== undefined) left.push(deadInMs)
    }
    cluster.network.advance(50)
  }
  cluster.network.advance(500)
  assert.equal([...states], ['answers', 'silent', 'suspect'])
  assert.ok(left[0]! > 0 && left.at(-1)! < left[0]!, `it has less and less time: ${left}`)
  assert.equal(seenAt(cluster, 'c', 'b'), { observers: [], finding: undefined })
})

watch('in a large cluster only some watch a member, and the others name them', () => {
  const cluster = clusterOf('abcdefghijklmnopqrstuvwxyz')
  const { observers } = seenAt(cluster, 'a', 'm')
  assert.is(observers.length > 2 && observers.length < 11, true, `${observers}`)
  for (const other of cluster.members) {
    const seen = seenAt(cluster, other, 'm')
    assert.equal(seen.observers, observers)
    assert.is(seen.finding !== undefined, observers.includes(other))
  }
})

watch.run()
