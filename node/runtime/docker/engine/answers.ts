/** Checks the engine's descriptions and lists. Its client passes on whatever has come, even if that is no JSON. */
import type Docker from 'dockerode'
import { boolean, check, type Schema } from '../../../../protocol/base/schema.ts'
import {
  anyNumber,
  having,
  many,
  mapOf,
  maybe,
  orElse,
  unlimitedText,
} from '../../../base/json/shapes.ts'
import { RuntimeFailure } from '../../runtime.ts'

const [text, number, flag] = [maybe(unlimitedText), maybe(anyNumber), maybe(boolean())]
const texts = maybe(many(unlimitedText))
const textMap = maybe(mapOf(unlimitedText))
const Labels = orElse(mapOf(unlimitedText), {})
const Healthcheck = maybe(having({ Test: texts }))

const containerSchema = having({
  Id: unlimitedText,
  State: having({
    ...{ Running: boolean(), OOMKilled: flag, Pid: number, ExitCode: anyNumber },
    ...{ StartedAt: text, FinishedAt: text },
  }),
  Config: having({
    ...{ Image: orElse(unlimitedText, ''), User: text, WorkingDir: text },
    ...{ Env: orElse(many(unlimitedText), []), Labels, Healthcheck },
  }),
  HostConfig: having({
    ...{ Memory: number, NetworkMode: text, CapAdd: texts, SecurityOpt: texts, Sysctls: textMap },
    Devices: maybe(many(having({ PathOnHost: unlimitedText }))),
    LogConfig: maybe(having({ Type: text, Config: textMap })),
  }),
  Mounts: orElse(many(having({ Source: orElse(unlimitedText, '') })), []),
})

const listSchema = many(having({ Id: unlimitedText, State: text, Created: number, Labels }))

const imageSchema = having({
  Id: unlimitedText,
  RepoDigests: texts,
  Config: maybe(having({ Entrypoint: texts, Cmd: texts, Env: texts, Healthcheck })),
})

export function readContainer(answer: unknown): Docker.ContainerInspectInfo {
  return read(containerSchema, answer, 'inspect-failed')
}

export function readContainers(answer: unknown): Docker.ContainerInfo[] {
  return read(listSchema, answer, 'list-failed')
}

export function readImage(answer: unknown): Docker.ImageInspectInfo {
  return read(imageSchema, answer, 'inspect-failed')
}

function read<T>(schema: Schema<unknown>, answer: unknown, code: string): T {
  const checked = check(schema, answer)
  if (checked.ok) return checked.value as T
  const { path, message } = checked.issues[0]!
  const why = `the answer of the Docker engine cannot be read: ${path || 'it'} ${message}`
  throw new RuntimeFailure(code, why, true)
}
