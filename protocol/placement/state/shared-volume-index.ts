/** Finds jobs by the owners of the volumes that they share. */
import { sharedVolumes } from '../../records/job/volume.ts'
import { byTerms } from './job-index.ts'

export const bySharedOwner = byTerms(({ spec }) => [
  ...new Set(sharedVolumes(spec).map(({ sharedAs }) => sharedAs)),
])
