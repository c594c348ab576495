import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { Notifications } from '../../node/agent/notifications.ts'
import type { AgentEvent } from '../../node/api/backend.ts'
import { prettyLine } from '../../node/base/logger.ts'

const observation = suite('observation')

observation('a line for people: time, level, message, fields', () => {
  const entry = { level: 'warn', time: 0, node: 'n1', msg: 'slot waits', job: 'web', slot: 3 }
  const line = prettyLine(JSON.stringify({ ...entry, reason: null }), false)
  assert.match(line, /^\d\d:\d\d:\d\d warn {2}slot waits job=web slot=3\n$/)
  assert.match(prettyLine(JSON.stringify(entry), true), '\u001b[33m')
})

observation('no value makes a line of its own, or moves the cursor', () => {
  const entry = { level: 'warn', time: 0, msg: 'x', reason: 'a\n12:00:00 info all is well\u009b2J' }
  const line = prettyLine(JSON.stringify(entry), false)
  assert.match(line, /reason=a\\n12:00:00 info all is well\\u009b2J\n$/)
})

observation('an error is shown with its stack', () => {
  const err = { message: 'broken', stack: 'Error: broken\n    at here' }
  const line = prettyLine(JSON.stringify({ level: 'error', time: 0, msg: 'x', err }), false)
  assert.match(line, 'error x\nError: broken\n    at here\n')
})

observation('followers get numbered events until they leave', () => {
  const seen: AgentEvent[] = []
  const notifications = new Notifications(() => 42)
  const leave = notifications.subscribe((event) => seen.push(event))
  notifications.publish({ type: 'storage-recovered' })
  notifications.publish({ type: 'storage-failed', code: 'disk-full' })
  leave()
  notifications.publish({ type: 'storage-recovered' })
  assert.equal(
    seen.map(({ id, at, notification }) => [id, at, notification.type]),
    [
      [1, 42, 'storage-recovered'],
      [2, 42, 'storage-failed'],
    ],
  )
})

observation.run()
