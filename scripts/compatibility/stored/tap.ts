/**
 * Is loaded before a test file of the release in the working directory. It notes what the cores of that release send
 * and persist, and writes the samples into the file that `STARLING_SAMPLES` names.
 */
import { registerHooks } from 'node:module'
import type { Effect } from '../../../protocol/contract/effect.ts'
import type { MemberCore } from '../../../protocol/core.ts'
import { layoutOf } from './layout.ts'
import { describeWrite, SampleSet, writeSamples } from './samples.ts'

const layout = await layoutOf(process.cwd())
const found = new SampleSet()

function note(effect: Effect): void {
  if (effect.type === 'send') {
    const { message } = effect
    found.add({ sort: 'message', name: message.type }, message, () => layout.encodeMessage(message))
  } else if (effect.type === 'publish') {
    const { broadcast } = effect
    const name = broadcast.records.length > 0 ? 'records' : 'updates'
    found.add({ sort: 'broadcast', name }, broadcast, () => layout.encodeBroadcast(broadcast))
  } else if (effect.type === 'persist')
    for (const write of effect.writes) {
      const what = describeWrite(write, layout)
      if (what) found.add(what, write.value, () => layout.encodeValue(write.value))
    }
}

function tapCore(prototype: MemberCore): void {
  const { stepInto } = prototype
  prototype.stepInto = function (event, now, sink) {
    const push = (effect: Effect): void => {
      note(effect)
      sink.push(effect)
    }
    stepInto.call(this, event, now, { push })
  }
}

// Not every release exports the class of its core.
Object.assign(globalThis, { tapCore })
registerHooks({
  load(url, context, next) {
    const loaded = next(url, context)
    if (!url.endsWith('/protocol/core.ts')) return loaded
    return { ...loaded, source: `${loaded.source}\nglobalThis.tapCore(MemberCore.prototype)\n` }
  },
})
process.once('exit', () => writeSamples(process.env.STARLING_SAMPLES!, found.samples))
