/** Metronome and Chronos read times with libraries of Java, which take some forms that a crontab does not. */

/** The first and the last value of the minute, the hour, the day, the month and the day of the week. */
const ranges = [
  [0, 59],
  [0, 23],
  [1, 31],
  [1, 12],
  [0, 6],
] as const

/** `5/15` becomes `5-59/15`, and `22-2` becomes `22-23,0-2`. */
export function plainCron(cron: string): string {
  const fields = cron.trim().split(/\s+/)
  if (fields.length !== ranges.length) return cron
  const plain = (field: string, i: number) => {
    const [first, last] = ranges[i]!
    const [, from, to] = /^(\d+)-(\d+)$/.exec(field) ?? []
    if (Number(from) > Number(to) && Number(from) <= last) return `${from}-${last},${first}-${to}`
    return field.replace(/^(\d+)(?=\/)/, `$1-${last}`)
  }
  return fields
    .map((field, i) =>
      field
        .split(',')
        .map((each) => plain(each, i))
        .join(','),
    )
    .join(' ')
}

/** `GMT+2` is two hours ahead. The names of the zone database have the other sign. */
export function plainZone(zone: string): string {
  const [, sign, hours] = /^(?:GMT|UTC)?([+-])(\d\d?)(?::?00)?$/.exec(zone) ?? []
  return hours === undefined ? zone : `Etc/GMT${sign === '+' ? '-' : '+'}${Number(hours)}`
}
