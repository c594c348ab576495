/** Small Nomad jobs for tests, and what they become. */
import { convertNomad } from '../../../../node/compat/nomad/convert.ts'
import { allNotes } from '../../../../node/compat/shared/conversion.ts'

export function converted(text: string) {
  const conversion = convertNomad({ file: 'job.hcl', directory: '/', text })
  const jobs: unknown[] = JSON.parse(JSON.stringify(conversion.jobs.map(({ job }) => job)))
  const refusals = allNotes(conversion).flatMap((note) => (note.isRefusal ? note.text : []))
  return { jobs, refusals }
}

export interface Parts {
  readonly job?: string
  readonly group?: string
  readonly driver?: string
  readonly config?: string
  readonly task?: string
}

/** Semicolons stand for line breaks. */
export function jobWith({
  job = '',
  group = '',
  driver = 'docker',
  config = '',
  task = '',
}: Parts) {
  const image = driver === 'docker' ? 'image = "a"' : ''
  const own = `driver = "${driver}"; config { ${image}; ${config}; }; ${task}`
  return converted(
    `job "j" { ${job}; group "g" { ${group}; task "t" { ${own}; }; }; }`.replaceAll(';', '\n'),
  )
}
