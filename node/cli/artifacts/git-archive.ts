/** Packs a directory of a git repository with the `git` of this machine, and uploads it. */
import { execFile } from 'node:child_process'
import { mkdir, mkdtemp, readdir, rm, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join, posix } from 'node:path'
import type { GitSource } from '../../../protocol/input/artifact-forms.ts'
import type { Client } from '../../client/client.ts'
import { CommandFailure } from '../../client/failure.ts'
import { pushFile } from './push.ts'

const timeoutMs = 30 * 60_000
const detailsMax = 10
/** The list of a repository with half a million files. */
const outputBytesMax = 64 * 2 ** 20

/** The archive has the time and the id of its commit, so the same files get the same commit. */
const fixedCommit = Object.fromEntries(
  ['AUTHOR', 'COMMITTER'].flatMap((who) => [
    [`GIT_${who}_NAME`, 'starling'],
    [`GIT_${who}_EMAIL`, 'starling@localhost'],
    [`GIT_${who}_DATE`, '2000-01-01T00:00:00Z'],
  ]),
)

/** A hook of git runs with these, and they would lead into its repository. */
const ofOtherRepository = /^GIT_(DIR|WORK_TREE|COMMON_DIR|INDEX_FILE|OBJECT_DIRECTORY|NAMESPACE)$/

/** Resolves with the SHA-256 of the archive. It stays the same as long as the files do. */
export async function pushRepository(client: Client, source: GitSource): Promise<string> {
  const directory = await mkdtemp(join(tmpdir(), 'starling-git-'))
  try {
    const file = await pack(directory, source).catch((error: Error) => {
      // Git repeats the URL in its errors.
      const text = `${source.url}: ${error.message}`.replace(/:\/\/[^/\s]*@/g, '://')
      // The cause can be in a later line, such as after a warning of ssh.
      const [first, ...rest] = text.split(/[\r\n]+/)
      throw new CommandFailure(first!, rest.slice(0, detailsMax))
    })
    return (await pushFile(client, file, {})).sha256
  } finally {
    await rm(directory, { recursive: true, force: true })
  }
}

async function pack(repository: string, source: GitSource): Promise<string> {
  const git = (...words: string[]): Promise<string> => runGit(repository, words)
  const path = posix.join('/', source.directory).replace(/^\/|\/$/g, '')
  const tree = `${await clone(repository, source)}:${path}`
  if ((await git('cat-file', '-t', tree).catch(() => '')) !== 'tree')
    throw new Error(`${source.ref} has no directory ${path}`)
  const [, submodule] = /^160000 .*\t(.*)/m.exec(await git('ls-tree', '-r', tree)) ?? []
  if (submodule !== undefined)
    throw new Error(
      `${submodule} is a submodule: choose a directory without it, or use \`starling push\``,
    )
  const commit = await git(
    'commit-tree',
    '--no-gpg-sign',
    '-m',
    'artifact',
    await git('rev-parse', tree),
  )
  const file = join(repository, 'artifact.tar')
  const settings = [
    '-c',
    'tar.umask=022',
    '-c',
    'core.autocrlf=false',
    '-c',
    'core.eol=lf',
    '-c',
    'core.attributesFile=',
  ]
  await git(...settings, 'archive', '--format=tar', `--output=${file}`, commit)
  return file
}

/** Resolves with the commit. A repository fetches only from one with the same hash function. */
async function clone(repository: string, source: GitSource): Promise<string> {
  await create(repository, 'sha1')
  try {
    return await fetchCommit(repository, source)
  } catch (error) {
    const refs = await runGit(repository, ['ls-remote', '--', source.url]).catch(() => '')
    if (!/^[0-9a-f]{64}\t/.test(refs)) throw error
    await create(repository, 'sha256')
    return await fetchCommit(repository, source)
  }
}

async function create(repository: string, hash: 'sha1' | 'sha256'): Promise<void> {
  for (const name of await readdir(repository))
    await rm(join(repository, name), { recursive: true })
  await runGit(repository, ['init', '--quiet', '--bare', '--template='], { GIT_DEFAULT_HASH: hash })
  // A checkout has the files that an export leaves out or changes. Filters, such as that of LFS, differ by machine.
  await mkdir(join(repository, 'info'), { recursive: true })
  await writeFile(
    join(repository, 'info', 'attributes'),
    '* -export-ignore -export-subst -filter\n',
  )
}

/** Only a fetch of everything finds an abbreviated commit, and works with a server of plain files. */
async function fetchCommit(repository: string, { url, ref }: GitSource): Promise<string> {
  const git = (...words: string[]): Promise<string> => runGit(repository, words)
  const commitOf = (name: string): Promise<string> =>
    git('rev-parse', '--verify', `${name}^{commit}`)
  try {
    await git('fetch', '--quiet', '--depth=1', '--', url, ref)
    return await commitOf('FETCH_HEAD')
  } catch {
    const wanted = ref === 'HEAD' ? [ref] : ['refs/heads/*:refs/heads/*', 'refs/tags/*:refs/tags/*']
    await git('fetch', '--quiet', '--', url, ...wanted)
    return await commitOf(ref === 'HEAD' ? 'FETCH_HEAD' : ref).catch(() => {
      throw new Error(`there is no branch, tag or commit ${ref}`)
    })
  }
}

function runGit(
  repository: string,
  words: readonly string[],
  variables: NodeJS.ProcessEnv = {},
): Promise<string> {
  const inherited = Object.entries(process.env).filter(([name]) => !ofOtherRepository.test(name))
  const env = {
    ...Object.fromEntries(inherited),
    ...fixedCommit,
    ...variables,
    GIT_DIR: repository,
    GIT_ALLOW_PROTOCOL: 'http:https:ssh:git',
  }
  const options = { cwd: repository, env, timeout: timeoutMs, maxBuffer: outputBytesMax }
  return new Promise((resolve, reject) => {
    execFile('git', words, options, (error, out, complaint) => {
      if (error === null) resolve(out.trim())
      else if (error.code === 'ENOENT') reject(new Error('this needs the program git'))
      else reject(new Error(complaint.trim() || 'git has failed or taken too long'))
    })
  })
}
