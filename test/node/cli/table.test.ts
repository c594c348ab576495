import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import type { Allocation } from '../../../node/api/allocations.ts'
import type { Node } from '../../../node/api/nodes.ts'
import { shownState } from '../../../node/cli/ps.ts'
import { paint, stateCell } from '../../../node/cli/text/colour.ts'
import { showKeys } from '../../../node/cli/text/keys.ts'
import { clockTime, table, zonedTime } from '../../../node/cli/text/table.ts'

const tables = suite('table')

tables('columns are aligned and lines end where their text ends', () => {
  const rows = [
    ['web', '1'],
    ['a-longer-name', ''],
  ]
  const expected = ['NAME           N', 'web            1', 'a-longer-name', '']
  assert.is(table(['NAME', 'N'], rows), expected.join('\n'))
})

tables(
  'a cell with a colour is as wide as its text, and without a terminal it is only that',
  () => {
    const rows = [
      [stateCell('running'), 'a'],
      [stateCell('down', 'away'), 'b'],
    ]
    assert.is(table(['STATE', 'N'], rows), 'STATE    N\nrunning  a\naway     b\n')
  },
)

tables('colours for those who have them', () => {
  assert.is(paint('down', 'red', true), '\u001b[31mdown\u001b[0m')
  assert.is(paint('down', 'red', false), 'down')
  assert.is(paint('anything', undefined, true), 'anything')
  assert.is(stateCell('of a later version').colour, undefined)
})

tables('times are local, with or without their zone', () => {
  assert.match(clockTime(1_700_000_000_000), /^2023-11-1[45] \d\d:\d\d:20$/)
  const own = process.env.TZ
  const zones = { UTC: '14 22:13:20Z', 'Asia/Kolkata': '15 03:43:20+05:30' }
  for (const [zone, time] of Object.entries({
    ...zones,
    'America/St_Johns': '14 18:43:20-03:30',
  })) {
    process.env.TZ = zone
    assert.is(zonedTime(1_700_000_000_000), `2023-11-${time}`)
  }
  if (own === undefined) delete process.env.TZ
  else process.env.TZ = own
})

tables('a terminal takes no orders from a cell', () => {
  const [, row] = table(['REASON'], [['no program \u001b[2J\nfake  row']]).split('\n')
  assert.is(row, 'no program \\u001b[2J\\nfake  row')
})

tables('nodes: shows who lacks a key that others have', () => {
  const node = (name: string, keys: string[], state = 'alive') =>
    ({ name, keys, state }) as Partial<Node> as Node
  const same = [node('n1', ['old']), node('n2', ['old']), node('n3', [], 'left')]
  assert.is(showKeys(same), '')
  const [, ...rows] = showKeys([...same, node('n4', ['new', 'old'])]).split(/\n(?=KEY)/)
  const expected = [
    'KEY  ACCEPTED  IN USE  MISSING ON',
    'old  3/3       2/3     -',
    'new  1/3       1/3     n1, n2',
  ]
  assert.is(rows.join(), `${expected.join('\n')}\n`)
})

tables('ps: what has no process is not called running', () => {
  const of = (task: string, reason?: string) =>
    shownState({
      state: 'running',
      reason,
      tasks: [{ state: task }],
    } as Partial<Allocation> as Allocation)
  const shown = [of('running'), of('backing-off'), of('backing-off', 'secret db is not set')]
  assert.equal(shown, ['running', 'backing-off', 'waiting'])
})

tables.run()
