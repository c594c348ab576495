/** `convert` prints the jobs that a Kubernetes manifest, a Compose file or a Nomad job stands for. It asks no agent. */

import { dirname, resolve } from 'node:path'
import type { Command } from 'commander'
import { httpLimits } from '../../base/limits.ts'
import { earlyFaultIn, parseYamlDocument, withPosition } from '../../base/yaml.ts'
import { CommandFailure } from '../../client/failure.ts'
import { translateStack } from '../../compat/compose/translate.ts'
import { convertNomad } from '../../compat/nomad/convert.ts'
import { allNotes, type Conversion } from '../../compat/shared/conversion.ts'
import { nativeFile } from '../../compat/shared/native-file.ts'
import { splitDocuments } from '../../http/job-file/documents.ts'
import { formatOfText } from '../../http/job-file/format-of-text.ts'
import { collect, print } from '../command.ts'
import { readInput } from '../job-file.ts'
import { localImages } from './images.ts'
import { objectsIn } from './manifest-file.ts'
import {
  linesOf,
  type ProjectFlags,
  projectOf,
  readable,
  tell,
  withProjectFlags,
} from './project.ts'

interface ConvertOptions extends ProjectFlags {
  readonly var?: readonly string[]
}

export function addConvert(program: Command): void {
  const verb = program
    .command('convert <file>')
    .description('Convert a Kubernetes manifest, Compose file or Nomad job to jobs')
  withProjectFlags(verb, 'a Compose file that overrides the first one')
    .option('--var <name=value>', 'a variable of a Nomad job; may be repeated', collect)
    .action(async (file: string, options: ConvertOptions) => {
      const conversion = await convert(file, await readInput(file), options)
      const refusals = linesOf(allNotes(conversion).filter(({ isRefusal }) => isRefusal))
      if (conversion.jobs.length === 0)
        throw new CommandFailure(`nothing in ${file} makes a job`, linesOf(allNotes(conversion)))
      print(nativeFile(conversion))
      for (const line of refusals) tell(`warning: ${line}`)
    })
}

async function convert(file: string, text: string, options: ConvertOptions): Promise<Conversion> {
  const early = earlyFaultIn(splitDocuments(text)[0]?.text ?? '')
  if (early?.kind === 'too-large') throw new CommandFailure(`${file}: ${early.message}`)
  const format = formatOfText(text)
  if (format === 'compose')
    return await convertCompose({ ...options, file: [file, ...(options.file ?? [])], input: text })
  if (format === 'kubernetes') return await convertKubernetes(file, text)
  if (format === undefined) {
    const { fault, positionAt } = parseYamlDocument(text.slice(0, httpLimits.yamlBytes))
    const isCause = fault && fault.kind === undefined && text.length <= httpLimits.yamlBytes
    throw new CommandFailure(
      `${file} is not a Kubernetes manifest, Compose file or Nomad job`,
      isCause ? [withPosition(fault.message, positionAt(fault.offset))] : [],
    )
  }
  const variables = new Map(options.var?.map((each) => each.split(/=(.*)/s, 2) as [string, string]))
  return readable(() => convertNomad({ file, text, directory: dirname(resolve(file)), variables }))
}

/** The engine of this machine may know which ports the images expose. */
async function convertCompose(flags: ProjectFlags): Promise<Conversion> {
  const project = await projectOf(flags)
  const images = await localImages(translateStack(project).jobs)
  return translateStack(project, { images, isByHand: true })
}

async function convertKubernetes(file: string, text: string): Promise<Conversion> {
  const { convertManifest } = await import('../../compat/kubernetes/translate/convert.ts')
  return convertManifest(readable(() => objectsIn(file, text)))
}
