/** Checks the engine's descriptions and lists. Its client passes on whatever has come, even if that is no JSON. */
import type Docker from 'dockerode'
import {
  boolean,
  check,
  type Infer,
  text as limitedText,
  type Schema,
} from '../../../../../protocol/base/schema.ts'
import {
  anyNumber,
  having,
  many,
  mapOf,
  maybe,
  orElse,
  unlimitedText,
} from '../../../../base/json/shapes.ts'
import { RuntimeFailure } from '../../runtime.ts'

const [text, number, flag] = [maybe(unlimitedText), maybe(anyNumber), maybe(boolean())]
const texts = maybe(many(unlimitedText))
const textMap = maybe(mapOf(unlimitedText))
const Labels = orElse(mapOf(unlimitedText), {})
const Healthcheck = maybe(having({ Test: texts }))

const containerSchema = having({
  Id: unlimitedText,
  ExecIDs: texts,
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
  Mounts: orElse(
    many(
      having({
        Source: orElse(unlimitedText, ''),
        Destination: orElse(unlimitedText, ''),
        Name: text,
      }),
    ),
    [],
  ),
})

const listSchema = many(
  having({
    ...{ Id: unlimitedText, State: text, Created: number, Labels },
    Mounts: orElse(many(having({ Name: text })), []),
  }),
)

const platformSchema = having({ os: text, architecture: text, variant: text })

const imageSchema = having({
  Os: text,
  Architecture: text,
  /** Only the containerd image store has these three. `Identity` came with API 1.53. */
  Descriptor: maybe(having({})),
  Identity: maybe(having({ Pull: maybe(many(having({}))) })),
  Manifests: maybe(
    many(having({ Available: flag, ImageData: maybe(having({ Platform: platformSchema })) })),
  ),
  ...{ Id: unlimitedText, RepoDigests: texts, RepoTags: texts },
  Config: maybe(having({ Entrypoint: texts, Cmd: texts, Env: texts, Shell: texts, Healthcheck })),
})

const imagesSchema = many(having({ Id: unlimitedText, RepoTags: texts }))

const registrySchema = having({ Official: flag, Secure: flag })
const infoSchema = having({
  /** The host name of its machine. */
  Name: text,
  DockerRootDir: text,
  DriverStatus: maybe(many(many(unlimitedText))),
  Containerd: maybe(having({ Address: text })),
  SecurityOptions: texts,
  CgroupDriver: text,
  LiveRestoreEnabled: flag,
  /** Only Podman has it. */
  BuildahVersion: text,
  IndexServerAddress: orElse(unlimitedText, ''),
  RegistryConfig: maybe(having({ IndexConfigs: maybe(mapOf(maybe(registrySchema))) })),
})

const versionSchema = having({ Arch: unlimitedText })

const volumeSchema = having({ Driver: text, Labels: textMap, Options: textMap })

/** A command has no exit code while it runs. */
const execSchema = having({
  Running: flag,
  ProcessConfig: maybe(having({ entrypoint: text, arguments: texts })),
  ExitCode: orElse(anyNumber, null),
  Pid: orElse(anyNumber, 0),
})

/** It comes from a registry, and becomes a part of the name of an image. */
const digest = limitedText({ max: 256, pattern: /^[\w.+-]+:[\w=-]+$/, hint: 'must be a digest' })
const distributionSchema = having({ Descriptor: having({ digest }) })

export type EngineImage = Docker.ImageInspectInfo &
  Pick<Infer<typeof imageSchema>, 'Descriptor' | 'Identity' | 'Manifests'>
export type Platform = { readonly os?: string; readonly architecture?: string }
export type EngineInfo = Infer<typeof infoSchema>
export type EngineVolume = Infer<typeof volumeSchema>

export function readContainer(answer: unknown): Docker.ContainerInspectInfo {
  return read(containerSchema, answer, 'inspect-failed')
}

export function readContainers(answer: unknown): Docker.ContainerInfo[] {
  return read(listSchema, answer, 'list-failed')
}

export function readImage(answer: unknown): EngineImage {
  return read(imageSchema, answer, 'inspect-failed')
}

export function readImages(answer: unknown): Infer<typeof imagesSchema> {
  return read(imagesSchema, answer, 'list-failed')
}

export function readInfo(answer: unknown): EngineInfo {
  return read(infoSchema, answer, 'info-failed')
}

export function readVersion(answer: unknown): Infer<typeof versionSchema> {
  return read(versionSchema, answer, 'info-failed')
}

export function readVolume(answer: unknown): EngineVolume {
  return read(volumeSchema, answer, 'create-failed')
}

export function readExec(answer: unknown): Infer<typeof execSchema> {
  return read(execSchema, answer, 'exec-failed')
}

export function readDistribution(answer: unknown): Infer<typeof distributionSchema> {
  return read(distributionSchema, answer, 'image-missing')
}

function read<T>(schema: Schema<unknown>, answer: unknown, code: string): T {
  const checked = check(schema, answer)
  if (checked.ok) return checked.value as T
  const { path, message } = checked.issues[0]!
  const why = `the answer of the Docker engine cannot be read: ${path || 'it'} ${message}`
  throw new RuntimeFailure(code, why, true)
}
