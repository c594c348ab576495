/**
 * Remembers which images this node has brought into the engine, because it may remove no others. An image cannot be
 * given a label without becoming another one, so a file in the data directory lists them. If that is lost, they stay.
 */
import type Docker from 'dockerode'
import { type Infer, list, natural, object, text } from '../../../../../protocol/base/schema.ts'
import { readNote, writeNote } from '../../../../base/json/note-file.ts'
import { readImages } from '../engine/answers.ts'
import { ask, inspectImage } from '../engine/engine.ts'
import { statusOf } from '../engine/failure.ts'

const imagesMax = 10_000
/** The file need not say more exactly than this when an image was used. */
const saveUseMs = 10 * 60_000
const names = list(text({ max: 1024 }), imagesMax)

export const imageSchema = object({
  id: text({ max: 256 }),
  /** The tags that came with it, as the engine writes them. */
  tags: names,
  /** The names by which jobs get it, as they write them. */
  askedAs: names,
  /** Unix time in milliseconds at which it came, or at which a container last had it. */
  usedAt: natural,
})
export type BroughtImage = Infer<typeof imageSchema>

export class BroughtImages {
  readonly #docker: Docker
  readonly #file: string | undefined
  readonly #images: Map<string, BroughtImage>
  #savedAt = 0

  constructor(docker: Docker, file: string | undefined) {
    this.#docker = docker
    this.#file = file
    const noted = (file && readNote(file, list(imageSchema, imagesMax))) || []
    this.#images = new Map(noted.map((image) => [image.id, image]))
  }

  /** Those that were used longest ago come first. */
  all(): BroughtImage[] {
    return [...this.#images.values()].sort((a, b) => a.usedAt - b.usedAt)
  }

  /** Lets `bring` put an image of this name into the engine, and notes what of it was not there before. */
  async note(name: string, bring: () => Promise<void>): Promise<void> {
    const before = readImages(await ask('list-failed', this.#docker.listImages()))
    const isOurs = (id: string, tag: string) => this.#images.get(id)?.tags.includes(tag)
    const foreign = before.flatMap((each) => tagsOf(each).filter((tag) => !isOurs(each.Id, tag)))
    await bring()
    const found = await inspectImage(this.#docker, name)
    if (found === undefined) return
    const { Id: id } = found
    const tags = tagsOf(found).filter((tag) => !foreign.includes(tag))
    const earlier = this.#images.has(id) ? undefined : before.find(({ Id }) => Id === id)
    // Somebody else's image that has no tag of theirs would go with ours.
    if (earlier && (tags.length === 0 || tagsOf(earlier).length === 0)) return
    for (const each of this.#images.values())
      each.askedAs = each.askedAs.filter((as) => as !== name)
    const askedAs = [...(this.#images.get(id)?.askedAs ?? []), name]
    this.#images.set(id, { id, tags, askedAs, usedAt: Date.now() })
    this.#save()
  }

  markUsed(ids: ReadonlySet<string>, now: number): void {
    const used = this.all().filter(({ id }) => ids.has(id))
    for (const image of used) image.usedAt = now
    if (used.length > 0 && now - this.#savedAt > saveUseMs) this.#save()
  }

  /**
   * Takes our tags away, and the image goes with its last one. So it stays if somebody has given it a tag. Nothing is
   * forced, so the engine also keeps what a container needs. Resolves with whether anything was removed.
   */
  async remove({ id, tags }: BroughtImage): Promise<boolean> {
    const found = await inspectImage(this.#docker, id)
    const present = found ? tagsOf(found) : []
    const ours = found && present.length === 0 ? [id] : present.filter((tag) => tags.includes(tag))
    try {
      for (const name of ours)
        await ask('remove-failed', this.#docker.getImage(name).remove({ noprune: true }))
    } catch (failure) {
      if (statusOf((failure as Error).cause ?? failure) === 409) return false
      throw failure
    }
    this.#images.delete(id)
    this.#save()
    return ours.length > 0
  }

  #save(): void {
    for (const { id } of this.all().slice(0, -imagesMax)) this.#images.delete(id)
    try {
      if (this.#file !== undefined) writeNote(this.#file, this.all())
      this.#savedAt = Date.now()
    } catch {
      // A full disk must not keep images from being removed. The next change writes the file again.
    }
  }
}

export function tagsOf({ RepoTags }: { readonly RepoTags?: string[] | undefined }): string[] {
  return (RepoTags ?? []).filter((tag) => tag !== '<none>:<none>')
}
