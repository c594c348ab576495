/** Tells a person where the endpoints of a service come from. */

const notes = {
  dht: 'This node does not hold the service. The answer is from a holder that it found in the DHT.',
  cache: 'This node reaches no holder. It shows their last answer, which may be stale.',
  replica: 'This node may have missed changes, so the answer may be stale.',
}

/** Undefined in the usual case, and for agents of older releases. */
export function originNote({
  source,
  completeness,
}: {
  readonly source: keyof typeof notes
  readonly completeness?: string | undefined
}): string | undefined {
  const isUsual =
    completeness === undefined || (completeness === 'complete' && source === 'replica')
  return isUsual ? undefined : notes[source]
}
