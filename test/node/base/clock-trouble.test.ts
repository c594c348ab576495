/** A wrong clock in words. */
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { clockTrouble } from '../../../node/base/clock-trouble.ts'

const trouble = suite('a wrong clock in words')

const table: [aheadMs: number, said: RegExp][] = [
  [
    300_000,
    /^the machine's clock is 5 minutes ahead of the cluster's time: synchronise it, .*NTP$/,
  ],
  [-90_000, /is 90 seconds behind the cluster's time: synchronise it/],
  [26 * 3_600_000, /is 26 hours ahead/],
  [63_072_000_000, /is 2 years ahead/],
  [-1_797_528_212_000, /is 57 years behind/],
]

for (const [aheadMs, said] of table)
  trouble(String(said), () => assert.match(clockTrouble(aheadMs) ?? '', said))

trouble('none while it is right', () => assert.is(clockTrouble(0), undefined))

trouble.run()
