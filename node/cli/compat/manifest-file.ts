/** Reads a file of manifests as kubectl does: with any number of documents, and with merge keys. */
import { nestedTooDeeply, parseYamlDocument } from '../../base/yaml.ts'
import { UnreadableFile } from '../../compat/shared/conversion.ts'
import { splitDocuments } from '../../http/job-file/documents.ts'

/** Returns the value of each document. Throws an UnreadableFile that names the line of the first fault. */
export function objectsIn(file: string, content: string): unknown[] {
  return splitDocuments(content).flatMap(({ text, firstLine }) => {
    const { document, fault, positionAt } = parseYamlDocument(text, { firstLine, merge: true })
    if (fault !== undefined)
      throw new UnreadableFile(`${file}:${positionAt(fault.offset).line}: ${fault.message}`)
    try {
      return document.toJS() ?? []
    } catch (error) {
      const why = error instanceof RangeError ? nestedTooDeeply : (error as Error).message
      throw new UnreadableFile(`${file}:${firstLine}: ${why}`)
    }
  })
}
