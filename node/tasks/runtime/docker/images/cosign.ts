/** Asks an installed `cosign` whether a key has signed an image. It knows both ways in which signatures are stored. */

import { execFile } from 'node:child_process'
import { having, many, maybe, readJson, unlimitedText } from '../../../../base/json/shapes.ts'
import { withoutOurFiles } from '../../clean-start.ts'
import type { Login } from './login.ts'

/** A check is about five small requests to the registry. */
const timeoutMs = 60_000

/** cosign 3 also takes any attestation of the key, which may as well say that the image has failed its tests. */
const signatureTypes = ['cosign container image signature', 'https://sigstore.dev/cosign/sign/v1']

const imageSchema = having({ 'docker-manifest-digest': maybe(unlimitedText) })
const claimsSchema = many(
  having({ critical: having({ type: maybe(unlimitedText), image: maybe(imageSchema) }) }),
)

export interface Question {
  /** A repository with a digest. */
  readonly pinned: string
  readonly keyFile: string
  readonly auth: Login['auth']
  /** Whether the engine talks to this registry without a valid certificate, too. */
  readonly isInsecure: boolean
}

/** Resolves if the signature is good. Otherwise it rejects with the reason. */
export async function requireSignature(question: Question): Promise<void> {
  if (!signsImage(await verify(question), question.pinned))
    throw new Error('what the key has signed is not a signature of the image')
}

/** `printed` is the answer of cosign. */
export function signsImage(printed: string, pinned: string): boolean {
  return (readJson(printed, claimsSchema) ?? []).some(
    ({ critical: { type = '', image } }) =>
      signatureTypes.includes(type) && pinned.endsWith(`@${image?.['docker-manifest-digest']}`),
  )
}

function verify({ pinned, keyFile, auth, isInsecure }: Question): Promise<string> {
  // The key is what the operator trusts. A public log of signatures would need the internet on each node.
  const flags = ['--insecure-ignore-tlog', `--allow-insecure-registry=${isInsecure}`]
  const command = ['cosign', 'verify', '--key', keyFile, ...flags, '--', pinned]
  const [program, ...words] = withoutOurFiles(command)
  // Everybody on the machine can read arguments.
  const login = {
    COSIGN_REGISTRY_USERNAME: auth?.username,
    COSIGN_REGISTRY_PASSWORD: auth?.password,
  }
  const env = { ...process.env, ...login }
  return new Promise((resolve, reject) => {
    execFile(
      program,
      words,
      { env, timeout: timeoutMs, killSignal: 'SIGKILL' },
      (error, out, said) => {
        if (error === null) return resolve(out)
        if (error.code === 127 || error.code === 'ENOENT')
          return reject(
            new Error('cosign is not in the PATH of the agent: install version 3 of it'),
          )
        const why = error.killed
          ? `no answer in ${timeoutMs / 1000} s`
          : /^Error: (.*)/m.exec(said)?.[1]
        reject(new Error(`cosign says: ${(why ?? said.trim()).slice(0, 300)}`))
      },
    )
  })
}
