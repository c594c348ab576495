// Gives an agent a bug, for lack of a known one: its core crashes when it indexes a job that has POISON in its `env`.
const set = Map.prototype.set
Map.prototype.set = function (key, value) {
  // An inherited property is not read, because that would load a deferred module of the pack.
  const isJob = Object.hasOwn(value ?? {}, 'born')
  if (isJob && value.spec?.tasks?.[0]?.env?.POISON) throw new Error('a planted bug')
  return set.call(this, key, value)
}
