/**
 * Turns the name of an image that needs a signature into a digest that has one. The container is made of that digest,
 * so neither a tag that moves meanwhile nor an image that the engine has under that name can take its place.
 *
 * What was verified is noted with the content of its key, so tasks start again while their registry is down. The note
 * stands for the engine's own tag: the job's `pull` says when the registry is asked anew.
 */
import { hash } from 'node:crypto'
import { readFile } from 'node:fs/promises'
import type Docker from 'dockerode'
import { type Infer, list, object, text } from '../../../../../protocol/base/schema.ts'
import { readNote, writeNote } from '../../../../base/json/note-file.ts'
import type { NodePolicy } from '../../policy/node-policy.ts'
import { RuntimeFailure, type TaskStart } from '../../runtime.ts'
import { readDistribution } from '../engine/answers.ts'
import { ask, imageName, infoOf, inspectImage } from '../engine/engine.ts'
import { requireSignature } from './cosign.ts'
import { givenLogin, storedLogin } from './login.ts'
import { registryOf, repositoryOf, withTag } from './name.ts'

/** At about 300 bytes each, the file is then 600 KB. An image that is forgotten is verified again. */
const notedMax = 2000
const resolveTimeoutMs = 60_000

const name = text({ max: 1024 })
/** `asked` is the name in the job, `pinned` the repository with the digest, and `key` the SHA-256 of the key's file. */
export const verifiedSchema = object({ asked: name, pinned: name, key: name })
type Verified = Infer<typeof verifiedSchema>

/** The registry has not said what the tag stands for. */
class Unresolved extends Error {}

export class Signatures {
  readonly #docker: Docker
  readonly #policy: NodePolicy
  readonly #file: string | undefined
  /** The newest comes first. */
  #noted: Verified[]
  readonly #underWay = new Map<string, Promise<string>>()

  constructor(docker: Docker, policy: NodePolicy, dataDir: string | undefined) {
    const file = dataDir && `${dataDir}/verified-images.json`
    this.#docker = docker
    this.#policy = policy
    this.#file = file
    this.#noted = (file && readNote(file, list(verifiedSchema, notedMax))) || []
  }

  /**
   * Resolves with the name to run, or with undefined if the image needs no signature. `had` is the image of the task's
   * last container, which it keeps if that is still trusted. Rejects with the code `image-unsigned`.
   */
  async pin(task: TaskStart, had: string | undefined): Promise<string | undefined> {
    const { image, archive, pull } = task.spec.docker!
    const asked = withTag(image)
    if (archive !== undefined || this.#policy.keysFor(asked).length === 0) return undefined
    const isOfVersion = ({ pinned }: Verified) => pinned.endsWith(task.imageDigest ?? '')
    const trusted = (await this.#trusted(asked)).filter(isOfVersion)
    if (trusted.some(({ pinned }) => pinned === had)) return had
    const last = trusted[0] && (await inspectImage(this.#docker, trusted[0].pinned)) && trusted[0]
    if (last && (pull === 'missing' || pull === 'never')) return last.pinned
    return await this.#share(task).catch((error: Error) => {
      if (last && pull === 'possible' && error instanceof Unresolved) return last.pinned
      const message = this.#policy.describeUnsigned(image, error.message)
      throw new RuntimeFailure('image-unsigned', message, true)
    })
  }

  /** Resolves with the name under which a job has asked for this digest, if a key that still counts has signed it. */
  async askedAs(pinned: string): Promise<string | undefined> {
    for (const each of this.#noted.filter((noted) => noted.pinned === pinned))
      if ((await this.#trusted(each.asked)).includes(each)) return each.asked
    return undefined
  }

  async #trusted(asked: string): Promise<Verified[]> {
    const hashes = this.#policy.keysFor(asked).map((file) => hashOf(file).catch(() => undefined))
    const keys = await Promise.all(hashes)
    return this.#noted.filter((each) => each.asked === asked && keys.includes(each.key))
  }

  /** Many instances of a job that start at once need only one cosign. */
  #share(task: TaskStart): Promise<string> {
    const id = JSON.stringify([
      task.spec.docker!.image,
      task.imageDigest,
      givenLogin(task),
      task.logins,
    ])
    const verify = () => this.#verify(task).finally(() => this.#underWay.delete(id))
    if (!this.#underWay.has(id)) this.#underWay.set(id, verify())
    return this.#underWay.get(id)!
  }

  async #verify(task: TaskStart): Promise<string> {
    const asked = withTag(task.spec.docker!.image)
    if (!imageName.test(asked)) throw new Error('invalid image name')
    const { auth } = givenLogin(task) ?? (await storedLogin(this.#docker, asked, task.logins))
    const digest = asked.split('@')[1] ?? task.imageDigest ?? (await this.#resolve(asked, auth))
    const pinned = `${repositoryOf(asked)}@${digest}`
    const { RegistryConfig } = await infoOf(this.#docker)
    const isInsecure = RegistryConfig?.IndexConfigs?.[registryOf(asked) ?? '']?.Secure === false
    const reasons: string[] = []
    for (const keyFile of this.#policy.keysFor(asked))
      try {
        const key = await hashOf(keyFile)
        await requireSignature({ pinned, keyFile, auth, isInsecure })
        this.#note({ asked, pinned, key })
        return pinned
      } catch (error) {
        reasons.push((error as Error).message)
      }
    throw new Error(`for ${digest.slice(0, 19)}, ${[...new Set(reasons)].join('; ')}`)
  }

  async #resolve(asked: string, authconfig: object | undefined): Promise<string> {
    const asking = this.#docker.getImage(asked).distribution({ authconfig } as object)
    const found = await ask('image-missing', asking.then(readDistribution), resolveTimeoutMs).catch(
      (error: Error) => {
        throw new Unresolved(`the registry did not return the image's digest: ${error.message}`)
      },
    )
    return found.Descriptor.digest
  }

  #note(verified: Verified): void {
    const isOther = ({ asked, pinned }: Verified) =>
      asked !== verified.asked || pinned !== verified.pinned
    this.#noted = [verified, ...this.#noted.filter(isOther)].slice(0, notedMax)
    try {
      if (this.#file !== undefined) writeNote(this.#file, this.#noted)
    } catch {
      // The disk is full, so the next agent verifies the image again.
    }
  }
}

async function hashOf(file: string): Promise<string> {
  return hash('sha256', await readFile(file))
}
