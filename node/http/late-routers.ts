/**
 * Fastify takes no route once it listens, and to register all of them is a large part of an agent's start. So requests
 * that the listening instance does not know go to further instances, which are built for their first request.
 */
import type { FastifyInstance } from 'fastify'
import { attempt } from '../base/attempt.ts'

/** Returns the first two segments of the path, such as `/v1/jobs`, decoded as the router does it. */
export function sectionOf(url: string): string {
  const section = /^(?:https?:\/\/[^/?#]*)?((?:\/[^/?#]*){0,2})/i.exec(url)![1]!
  return attempt(() => decodeURI(section)) ?? section
}

/** Adds routes to a router. */
export type Mount = (router: FastifyInstance) => void

export class LateRouters {
  readonly #create: () => FastifyInstance
  readonly #routers = new Map<Mount, Promise<FastifyInstance>>()

  constructor(create: () => FastifyInstance) {
    this.#create = create
  }

  /** Must be called before `app` gets other hooks. Of those, only `onResponse` runs for a request that is passed on. */
  serveMisses(app: FastifyInstance, mountOf: (section: string) => Mount): void {
    app.addHook('onRequest', (request, reply, done) => {
      if (!request.is404) return done()
      this.get(mountOf(sectionOf(request.url))).then((router) => {
        reply.hijack()
        // A handler would wait in vain for the end of a client that has gone meanwhile.
        if (!request.raw.socket.destroyed) router.routing(request.raw, reply.raw)
      }, done)
    })
  }

  get(mount: Mount): Promise<FastifyInstance> {
    const known = this.#routers.get(mount)
    if (known !== undefined) return known
    const router = this.#build(mount)
    this.#routers.set(mount, router)
    // The cause may be temporary, such as a lack of file descriptors. The next request tries again.
    router.catch(() => this.#routers.delete(mount))
    return router
  }

  async close(): Promise<void> {
    for (const router of this.#routers.values()) await (await router).close()
  }

  async #build(mount: Mount): Promise<FastifyInstance> {
    const router = this.#create()
    mount(router)
    await router.ready()
    return router
  }
}
