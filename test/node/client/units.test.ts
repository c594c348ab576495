/** Counts, sizes and durations, in sentences and in table cells. */
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import {
  bytes,
  compactBytes,
  compactCores,
  compactDuration,
  cores,
  counted,
  duration,
} from '../../../node/client/units.ts'

const units = suite('client/units')

units('counts have separators and plurals', () => {
  const counts = [0, 1, 999, 1_234_567].map((count) => counted(count, 'job'))
  assert.equal(counts, ['0 jobs', '1 job', '999 jobs', '1,234,567 jobs'])
})

units('sizes have binary units', () => {
  const cases: [mib: number, long: string, compact: string][] = [
    [64, '64 MiB', '64Mi'],
    [1023.7, '1,024 MiB', '1024Mi'],
    [1024, '1 GiB', '1.0Gi'],
    [8400, '8.2 GiB', '8.2Gi'],
    [2 ** 21, '2 TiB', '2048.0Gi'],
  ]
  for (const [mib, long, compact] of cases)
    assert.equal([bytes(mib), compactBytes(mib)], [long, compact])
})

units('millicores become cores', () => {
  assert.equal([50, 1000, 1500, 37_400].map(cores), [
    '0.05 cores',
    '1 core',
    '1.5 cores',
    '37 cores',
  ])
  assert.equal(
    [0, 100, 1500, 4000].map((each) => compactCores(each)),
    ['0', '0.1', '1.5', '4'],
  )
  assert.is(compactCores(34, 2), '0.03')
})

units('durations have one unit in sentences, and at most two in cells', () => {
  const cases: [ms: number, long: string, compact: string][] = [
    [-5, '0 s', '0s'],
    [999, '0 s', '0s'],
    [8000, '8 s', '8s'],
    [312_000, '5 min', '5m12s'],
    [3_600_000, '1 h', '1h'],
    [3_605_000, '1 h', '1h'],
    [86_400_000, '1 day', '1d'],
    [273_600_000, '3 days', '3d4h'],
  ]
  for (const [ms, long, compact] of cases)
    assert.equal([duration(ms), compactDuration(ms)], [long, compact])
})

units.run()
