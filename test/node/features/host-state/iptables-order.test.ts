/** Our first rule in iptables stays before Docker's isolation of its networks, wherever Docker puts that. */
import { execFileSync, spawnSync } from 'node:child_process'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { iptables } from '../../../../node/features/host-state/iptables.ts'
import { enterSealedNetwork, isSealed } from '../../../../scripts/testbed/sealed.ts'
import { skipIf } from '../../../skip.ts'

enterSealedNetwork()
const test = suite('order in iptables')
const canRun = isSealed() && spawnSync('iptables', ['-S']).status === 0
const call = (words: string): string => String(execFileSync('iptables', words.split(' ')))

skipIf(!canRun && 'it needs root and iptables', test)('the rule follows the jumps', async () => {
  const wanted = { kind: 'iptables', comment: 'ours', first: ['-d 10.112.0.0/12'], last: [] }
  const [user, isolation] = ['DOCKER-USER', 'DOCKER-ISOLATION-STAGE-1']
  const targetsIn = (chain: string) => call(`-S ${chain}`).match(/(?<=-j )\S+/g) ?? []
  const afterMovingUp = async (chain: string) => {
    call(`-D FORWARD -j ${chain}`)
    call(`-I FORWARD -j ${chain}`)
    await iptables.reconcile({ before: wanted, wanted, repaired() {} })
    return [targetsIn('FORWARD'), targetsIn(user)]
  }
  for (const chain of [user, isolation]) {
    call(`-N ${chain}`)
    call(`-A FORWARD -j ${chain}`)
  }
  const usual = [[user, isolation], ['ACCEPT']]
  const reloaded = [['ACCEPT', isolation, user], []]
  assert.equal(await afterMovingUp(user), usual)
  assert.equal(await afterMovingUp(isolation), reloaded)
  assert.equal(await afterMovingUp(isolation), reloaded)
  assert.equal(await afterMovingUp(user), usual)
})

test.run()
