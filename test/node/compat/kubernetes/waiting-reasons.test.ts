/** The reason of a waiting container, from records with a code and from those of older agents. */
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { waitingReason } from '../../../../node/compat/kubernetes/kinds/pod-status.ts'
import type { TaskStatus } from '../../../../protocol/records/allocation.ts'
import { reasonFields } from '../../../../protocol/records/cause.ts'
import type { Reason } from '../../../../protocol/records/reasons.ts'

const test = suite('kubernetes/waiting reasons')

const rows: [reason: Reason, expected: string][] = [
  [{ code: 'image-missing', message: 'image a:1 is not on this node' }, 'ImagePullBackOff'],
  [
    { code: 'secret-sealed', message: 'secret image cannot be opened on this node: no key' },
    'CreateContainerConfigError',
  ],
  [{ code: 'command-missing', message: 'there is no program ./resize-image' }, 'RunContainerError'],
  [
    { code: 'command-missing', message: 'there is no program ./rotate-secret' },
    'RunContainerError',
  ],
]

for (const [reason, expected] of rows)
  test(`${reason.message} is ${expected}`, () => {
    for (const fields of [reasonFields(reason), { reason: reason.message }])
      assert.is(waitingReason({ exitCode: null, ...fields } as TaskStatus), expected)
  })

test.run()
