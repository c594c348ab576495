/** The version of an agent, with its commit if that is known. */
export function versionInWords(agent: { version: string; commit?: string | undefined }): string {
  return `version ${agent.version}${agent.commit === undefined ? '' : ` (${agent.commit})`}`
}
