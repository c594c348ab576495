/** Tells which program a file is for, before it is parsed. */
import { isMap } from 'yaml'
import { parseYamlDocument } from '../../base/yaml.ts'
import { splitDocuments } from './documents.ts'
import { formatOf, isHcl, type OtherFormat } from './other-formats.ts'

/** Looks only at the top of the first document, so it also knows a file that has mistakes in it. */
export function formatOfText(text: string): OtherFormat | undefined {
  if (isHcl(text)) return 'nomad'
  const first = splitDocuments(text)[0]?.text ?? ''
  // A job that is too large is refused without being parsed.
  if (
    /^(tasks| {0,2}"tasks"):/m.test(first) ||
    !/services|include|apiVersion|Job|TaskGroups/.test(first)
  )
    return undefined
  const { contents } = parseYamlDocument(first).document
  if (!isMap(contents)) return undefined
  return formatOf((name) => contents.has(name as never), isMap(contents.get('services')))
}
