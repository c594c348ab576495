/**
 * Results that the members of one process share. Whether they are shared makes no difference to what they are.
 *
 * Simulated members hold the same records. What was computed of a record is remembered for as long as the record lives.
 * Thousands of members also take the same step from the same value to the same next value, so the last step from each
 * value can be remembered as well. That saves time and memory, but each value keeps the next one alive, and so all that
 * ever were. It is only for simulations that are short.
 *
 * An agent is alone in its process and remembers nothing here.
 */
import { remembered } from './remembered.ts'

let isSharingRecords = false
let isSharingSteps = false

/** To be called by whoever has several members in one process. */
export function shareAmongMembers({ steps }: { readonly steps: boolean }): void {
  isSharingRecords = true
  isSharingSteps ||= steps
}

export function areRecordsShared(): boolean {
  return isSharingRecords
}

export function areStepsShared(): boolean {
  return isSharingSteps
}

/** The function `make`, memoized if the members of this process share their steps. */
export function shared<K extends object, A extends readonly unknown[], R>(
  make: (of: K, ...others: A) => R,
): (of: K, ...others: A) => R {
  const remember = remembered(make)
  return (of, ...others) => (isSharingSteps ? remember(of, ...others) : make(of, ...others))
}

/** The same for what follows from a record, or from a part of one. Its result must not hold a newer record. */
export function sharedOfRecord<K extends object, A extends readonly unknown[], R>(
  make: (of: K, ...others: A) => R,
): (of: K, ...others: A) => R {
  const remember = remembered(make)
  return (of, ...others) => (isSharingRecords ? remember(of, ...others) : make(of, ...others))
}

/** The same for a function of the record alone. It is faster, for what every member asks of every record. */
export function factOfRecord<K extends object, R extends object | string>(
  make: (of: K) => R,
): (of: K) => R {
  const facts = new WeakMap<K, R>()
  return (of) => {
    if (!isSharingRecords) return make(of)
    const known = facts.get(of)
    if (known !== undefined) return known
    const fact = make(of)
    facts.set(of, fact)
    return fact
  }
}
