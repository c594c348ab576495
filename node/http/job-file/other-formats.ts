/**
 * Recognises the files of other programs. Each of their fields would be refused as unknown, which tells nobody that it
 * is the wrong kind of file. So we say what it is, and how to run it.
 */
import { isPlainObject } from '../../../protocol/base/schema.ts'
import { RequestProblem } from '../problem.ts'

export type OtherFormat = 'compose' | 'kubernetes' | 'nomad'

const convert = '`starling convert FILE` turns it into jobs.'
const sentences: { readonly [format in OtherFormat]: string } = {
  compose: `This is a Docker Compose file, and not a job. \`starling up\` runs it, and ${convert}`,
  kubernetes: `This is a Kubernetes manifest, and not a job. kubectl applies it, and ${convert}`,
  nomad: `This is a Nomad job, not a Starling job. ${convert}`,
}

const ofMetronome = 'This is a Metronome job. Each agent accepts it at /service/metronome/v1/jobs.'
const ofMarathon = 'This is a Marathon app, and not a job. Each agent accepts it at /v2/apps.'

/** Throws if this is a file of another program. */
export function refuseOtherFormats(content: unknown): void {
  if (!isPlainObject(content)) return
  const format = formatOf((name) => name in content, isPlainObject(content.services))
  if (format !== undefined) throw new RequestProblem('invalid', sentences[format])
  if ('tasks' in content) return
  if (isPlainObject(content.run) && 'cpus' in content.run)
    throw new RequestProblem('invalid', ofMetronome)
  if ('cpus' in content && 'mem' in content) throw new RequestProblem('invalid', ofMarathon)
}

/** The same for a text that may be HCL. */
export function refuseHcl(text: string): void {
  if (isHcl(text)) throw new RequestProblem('invalid', sentences.nomad)
}

const hclJob = /^([ \t]{0,64})job[ \t]+("[^"\n]*"|[\w-]+)[ \t]*\{/m

/** An indented job after a key of YAML is the text of that key. */
export function isHcl(text: string): boolean {
  const found = hclJob.exec(text)
  if (found === null) return false
  return found[1] === '' || !/^[ \t]{0,64}[\w"-]{1,64}:/m.test(text.slice(0, found.index))
}

/** A job has a list of services. */
export function formatOf(
  has: (field: string) => boolean,
  hasMapOfServices: boolean,
): OtherFormat | undefined {
  if (has('tasks')) return undefined
  if (has('apiVersion') && has('kind')) return 'kubernetes'
  if (has('Job') || has('TaskGroups')) return 'nomad'
  return hasMapOfServices || has('include') ? 'compose' : undefined
}
