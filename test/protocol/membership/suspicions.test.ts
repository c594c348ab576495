/** Who is asked about a subject that does not answer, what their words are worth, and who is told otherwise. */
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { defaultConfig } from '../../../protocol/base/config.ts'
import type { MemberId } from '../../../protocol/base/id.ts'
import type { Effect } from '../../../protocol/contract/effect.ts'
import { ProbeTimeout } from '../../../protocol/membership/probe-timeout.ts'
import { Suspicions } from '../../../protocol/membership/suspicions.ts'

const suspicions = suite('membership/suspicions')
const { suspicionMinMs, suspicionMaxMs, probeTimeoutMs } = defaultConfig

/** `me` watches `s`, as do the `observers`; to all in `linked` it has links. `s` answers no knock. */
class Bed {
  observers: MemberId[]
  readonly linked: Set<MemberId>
  readonly cutOff = new Set<MemberId>()
  readonly suspicions: Suspicions
  #out: Effect[] = []

  constructor(observers: string, linked: string) {
    this.observers = [...observers]
    this.linked = new Set(linked)
    this.suspicions = new Suspicions(
      { config: defaultConfig, self: 'me' },
      {
        around: { otherObservers: () => this.observers },
        links: this.linked,
        contacts: { isCutOff: (member) => this.cutOff.has(member) },
        census: { incarnationOf: () => 1 },
        timeout: new ProbeTimeout(defaultConfig),
        recorded: { has: () => true, siteOf: () => undefined },
      },
    )
  }

  /** What is said by it: `a? b?` asks, `a!` suspects, `a+` and `a-` report. */
  saying(act: (out: Effect[]) => void): string {
    this.#out = []
    act(this.#out)
    return this.#out
      .filter(({ type }) => type !== 'knock')
      .map(textOf)
      .join(' ')
  }

  ask(now: number, atOnce = false): string {
    const said = this.saying((out) => this.suspicions.ask('s', { atOnce }, now, out))
    this.suspicions.onKnockFailed('s')
    return said
  }

  confirm(from: MemberId): string {
    return this.saying((out) => this.suspicions.confirm(from, 's', 0, out))
  }

  /** What was found out since the last call. */
  findings(): string[] {
    return this.suspicions.takeFindings().map(({ type }) => type)
  }

  pass(now: number): string {
    return this.saying((out) => this.suspicions.onDeadlines(now, out))
  }
}

function textOf(effect: Effect): string {
  if (effect.type !== 'send') return effect.type
  const { message } = effect
  if (message.type === 'probe-request') return `${effect.to}?`
  if (message.type === 'suspect') return `${effect.to}!`
  if (message.type === 'probe-report') return `${effect.to}${message.reached ? '+' : '-'}`
  return message.type
}

suspicions(
  'all other observers are asked, those without a link too; if the link closed, one at most',
  () => {
    assert.is(new Bed('abcde', 's').ask(0), 'a? b? c? d? e?')
    assert.is(new Bed('abcde', 'bd').ask(0, true), 'b? d?')
    assert.is(new Bed('abcde', '').ask(0, true), 'a?')
  },
)

suspicions(
  'with enough confirmations the doubt lasts its least time, counted from the failed probe',
  () => {
    const bed = new Bed('abcde', 's')
    bed.ask(0)
    assert.is(bed.confirm('a'), '')
    assert.is(bed.confirm('x'), '')
    assert.is(bed.confirm('b'), '')
    assert.not(bed.suspicions.isSuspect('s'))
    assert.is(bed.confirm('c'), 's! a! b! c! d! e!')
    assert.ok(bed.suspicions.isSuspect('s'))
    bed.pass(suspicionMinMs - 1)
    assert.equal(bed.findings(), ['suspected'])
    bed.pass(suspicionMinMs + 200)
    assert.equal(bed.findings(), ['dead'])
  },
)

suspicions(
  'where no observer answers, it lasts its longest, and that twice: we may be at fault',
  () => {
    const bed = new Bed('abcde', 's')
    bed.ask(0)
    assert.is(bed.pass(2 * probeTimeoutMs), 's! a! b! c! d! e!')
    bed.pass(2 * suspicionMaxMs - 1)
    assert.equal(bed.findings(), ['suspected'])
    bed.pass(2 * suspicionMaxMs + 200)
    assert.equal(bed.findings(), ['dead'])
  },
)

suspicions('the word of one that reaches it ends all', () => {
  const bed = new Bed('abcde', 's')
  bed.ask(0)
  for (const each of 'abc') bed.confirm(each)
  bed.suspicions.clear('s')
  assert.not(bed.suspicions.has('s'))
  bed.pass(suspicionMaxMs)
  assert.equal(bed.findings(), ['suspected', 'cleared'])
})

suspicions(
  'whoever was told that the subject is not reached is told, once, when it is heard',
  () => {
    const bed = new Bed('abcde', 's')
    assert.is(
      bed.saying((out) => bed.suspicions.report('a', 's', false, out)),
      'a-',
    )
    assert.is(
      bed.saying((out) => bed.suspicions.onHeard('s', out)),
      'a+',
    )
    assert.is(
      bed.saying((out) => bed.suspicions.onHeard('s', out)),
      '',
    )
  },
)

suspicions('an observer that died is replaced by its successor, who is asked', () => {
  const bed = new Bed('abc', 's')
  assert.is(bed.ask(0), 'a? b? c?')
  bed.confirm('a')
  bed.confirm('b')
  bed.observers = ['a', 'b', 'd']
  assert.is(
    bed.saying((out) => bed.suspicions.review(out)),
    'd?',
  )
  assert.is(bed.confirm('d'), 's! a! b! c! d!')
})

suspicions('observers whose links have closed are not waited for', () => {
  const bed = new Bed('abc', 'sabc')
  bed.ask(0)
  bed.confirm('a')
  bed.cutOff.add('b')
  bed.cutOff.add('c')
  assert.is(
    bed.saying((out) => bed.suspicions.review(out)),
    's! a! b! c!',
  )
  bed.pass(suspicionMinMs + 200)
  assert.equal(bed.findings(), ['suspected', 'dead'])
})

suspicions('a subject without a link to us: only observers that have one are waited for', () => {
  const bed = new Bed('abc', '')
  bed.ask(0)
  assert.is(bed.confirm('a'), 's! a! b! c!')
  bed.pass(suspicionMinMs + 200)
  assert.equal(bed.findings(), ['suspected', 'dead'])
})

suspicions.run()
