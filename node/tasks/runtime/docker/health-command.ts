/**
 * Reads the command of an image's HEALTHCHECK, which the agent runs like that of any other check. The engine's own
 * verdict would come only after the image's interval, usually 30 s, and a roll-out would wait that long for each slot.
 */
import type Docker from 'dockerode'
import { RuntimeFailure } from '../runtime.ts'
import { inspectExisting, inspectImage } from './engine/engine.ts'

export async function healthCommandOf(docker: Docker, container: string): Promise<string[]> {
  const found = await inspectExisting(docker, container)
  const [form, ...command] = found.Config.Healthcheck?.Test ?? []
  if (form === 'CMD') return command
  if (form === 'CMD-SHELL') {
    const config = (await inspectImage(docker, found.Image))?.Config as
      | { Shell?: string[] }
      | undefined
    return [...(config?.Shell ?? ['/bin/sh', '-c']), ...command]
  }
  const message = `image ${found.Config.Image} has no HEALTHCHECK: write a check of type http, tcp, grpc or command`
  throw new RuntimeFailure('check-missing', message, true)
}
