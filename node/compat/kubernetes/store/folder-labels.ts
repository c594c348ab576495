/** The labels of namespaces, by which network policies select folders. */
import type { Labels } from '../../../../protocol/records/job/label-match.ts'
import type { Backend } from '../../../api/backend.ts'
import { documentOf, documentsOf } from './documents.ts'
import { namespaceOf } from './state.ts'

export async function loadFolderLabels(backend: Backend): Promise<(folder: string) => Labels> {
  const documents = documentsOf(backend)
  await documents.catchUp(backend.view())
  return (folder) => {
    const name = namespaceOf(`${folder}/`)
    const stored = documents
      .read(backend.view())
      .get(documentOf('namespaces', { namespace: '', name }))
    return { ...stored?.content().object.metadata.labels, 'kubernetes.io/metadata.name': name }
  }
}
