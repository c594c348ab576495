/** The addresses of git repositories, as Nomad's go-getter writes them. */

const hosted = /^((?:github|gitlab)\.com\/[^/]+\/[^/]+)(.*)/s
const likeScp = /^([\w.-]+@[\w.-]+):\/?(.*)$/

/** Returns `git+URL#REF:DIRECTORY`, or undefined if the address is not of a repository. */
export function toGitSource(address: string, refOf: () => string | undefined): string | undefined {
  const plain = address.replace(/^git::/, '')
  const [, project, within = ''] = hosted.exec(plain) ?? []
  const [, login, path] = likeScp.exec(plain) ?? []
  const isGit = plain !== address || project !== undefined || /^git(@|:\/\/)/.test(plain)
  if (!isGit) return undefined
  const whole = project
    ? `https://${project.replace(/\.git$/, '')}.git//${within}`
    : login
      ? `ssh://${login}/${path}`
      : plain
  const [url, inner = ''] = whole.split(/(?<!:)\/\/(.*)/s)
  const directory = inner.split('/').filter(Boolean).join('/')
  const part = `${refOf() ?? ''}${directory && `:${directory}`}`
  return `git+${url}${part && `#${part}`}`
}
