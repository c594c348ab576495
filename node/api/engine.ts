/** What `starling up` and `down` ask of the Docker engine of a node: what an image is, and to delete a volume. */
import { boolean, list } from '../../protocol/base/schema.ts'
import { flag, name, type ParametersOf, parameterProblem } from '../http/parameter.ts'
import { problemAnswers, RequestProblem } from '../http/problem.ts'
import { type Call, objectShape, type Route, route } from '../http/route.ts'
import { type ContainerEngine, RuntimeFailure } from '../tasks/runtime/runtime.ts'
import type { Backend } from './backend.ts'
import { findNode } from './find.ts'
import { forward } from './proxy.ts'
import { anyText, textByName } from './shapes.ts'

/** 10 GB at 5 MB/s. */
const pullTimeoutMs = 30 * 60_000
/** The engine deletes the files before it answers. */
const deleteTimeoutMs = 10 * 60_000

const imageShape = objectShape('Image', {
  id: anyText,
  /** Those of EXPOSE, such as `5432/tcp`. */
  ports: list(anyText, 65_536),
  /** The paths of VOLUME. */
  volumes: list(anyText, 1024),
  /** Its ENTRYPOINT and its CMD. */
  command: list(anyText, 65_536),
  env: textByName,
  hasHealthcheck: boolean(),
  isFromRegistry: boolean(),
})

const deletedShape = objectShape('DeletedEngineVolume', { name: anyText })
const problems = problemAnswers(400, 404, 502)

type Asked = Pick<Call<ParametersOf>, 'params' | 'request' | 'reply'>

export function engineRoutes(backend: Backend): Route[] {
  async function atNode<T>(
    asked: Asked,
    timeoutMs: number,
    act: (own: ContainerEngine) => Promise<T>,
  ) {
    const { id } = findNode(backend.view(), asked.params.id!)
    const [{ request, reply }, { engine }] = [asked, backend]
    if (id !== backend.self) return await forward(backend, id, request, reply, { timeoutMs })
    if (engine === undefined) throw new RequestProblem('not-found', 'this node runs no containers')
    return await act(engine).catch((error: unknown) => {
      if (!(error instanceof RuntimeFailure)) throw error
      throw new RequestProblem(
        error.code === 'image-missing' ? 'not-found' : 'runtime-failed',
        error.message,
      )
    })
  }
  return [
    route({
      method: 'POST',
      path: '/v1/nodes/:id/images',
      need: { role: 'deploy', subject: 'shared' },
      summary: 'Inspect an image, for example for its exposed ports',
      query: { image: name('Its name.'), pull: flag('Pull it if the node does not have it.') },
      answers: { 200: { shape: imageShape }, ...problems },
      handle(asked) {
        const { image, pull = false } = asked.query
        if (image === undefined)
          throw parameterProblem([{ path: '?image', message: 'is required' }])
        return atNode(asked, pullTimeoutMs, (own) => own.lookAtImage(image, pull))
      },
    }),
    route({
      method: 'DELETE',
      path: '/v1/nodes/:id/engine-volumes/:name',
      need: { role: 'submit', subject: 'engine-volume' },
      summary: "Delete a Docker volume, and the node's stopped containers that use it",
      answers: { 200: { shape: deletedShape }, ...problems },
      handle: (asked) =>
        atNode(asked, deleteTimeoutMs, async (own) => {
          await own.removeVolume(asked.params.name!)
          return { name: asked.params.name }
        }),
    }),
  ]
}
