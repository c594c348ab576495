/** Cluster upgrades, with a model of the watchdog. A broken release must replace no agent but the canary's. */
import type { UpgradeHost } from '../../../node/features/upgrade/host.ts'
import { failed, type Note } from '../../../node/features/upgrade/note.ts'
import { Upgrader } from '../../../node/features/upgrade/upgrader.ts'
import type { Brief } from '../../../node/features/upgrade/watchdog.ts'
import type { MemberId } from '../../../protocol/base/id.ts'
import type { UpgradeBody } from '../../../protocol/records/upgrade.ts'
import { upgradeOpenMs } from '../../../protocol/upgrade/progress.ts'
import type { Machine, Node } from '../world/node.ts'
import { copyEntries, type Subject } from '../world/subject.ts'
import type { World } from '../world/world.ts'

const [oldVersion, newVersion] = ['1.0.0', '2.0.0']

interface Installed {
  current: string
  note?: Note
  /** The watchdog and its trial end with this boot of the machine. */
  trialBoot?: number | undefined
}

export class Upgrades implements Subject {
  readonly #world: World
  readonly #isBroken: boolean
  readonly #installed = new Map<MemberId, Installed>()
  #upgrade: UpgradeBody | undefined
  #isAcknowledged = false

  constructor(world: World) {
    this.#world = world
    this.#isBroken = world.random.chance(1, 3)
  }

  start(node: Node): void {
    const host = this.#hostOf(node)
    const describe = (): void =>
      node.describe({ version: host.version, installation: upgrader.installation()! })
    const upgrader = new Upgrader({
      host,
      data: '',
      isAllowed: true,
      logger: node.logger,
      view: node.view,
      isReady: () => true,
      api: () => '',
      fetch: (sha256) =>
        node.callOutside(
          () => sha256,
          () => new Error('the download fails'),
        ),
      onChanged: describe,
    })
    describe()
    node.controllers.run(upgrader.controller)
  }

  async act(node: Node): Promise<void> {
    const { random } = this.#world
    if (this.#upgrade !== undefined || random.chance(2, 3)) return
    this.#upgrade = {
      id: random.hex(8),
      version: newVersion,
      files: { [process.arch]: { sha256: random.hex(64), source: 'https://releases.test/file' } },
      from: [oldVersion],
      canary: node.id,
      isCanaryOnly: false,
      parallel: 1 + random.below(2),
      watchMs: 10_000,
      startMs: 5000,
      begunAt: Math.floor(node.view().time()),
      isCancelled: false,
    }
    this.#isAcknowledged = (
      await node.request({ type: 'set-upgrade', upgrade: this.#upgrade, copies: 2 })
    ).ok
  }

  copyDisk(member: MemberId): () => void {
    return copyEntries(this.#installed, (id) => id === member)
  }

  pending(): string | undefined {
    const { machines, destroyed, now } = this.#world
    const described = [...machines.values()].map(({ description }) => description)
    const states = described.map(({ installation }) => installation?.attempt?.state)
    if (states.includes('fetching') || states.includes('trying'))
      return 'an upgrade attempt has no outcome'
    // An upgrade stops by design at a failure, at a lost node, and after a day.
    if (!this.#isAcknowledged || states.includes('failed') || destroyed.size > 0) return undefined
    if (now >= this.#upgrade!.begunAt + upgradeOpenMs) return undefined
    return described.every(({ version }) => version === newVersion)
      ? undefined
      : 'the upgrade has stopped'
  }

  #hostOf({ id, machine }: Node): UpgradeHost {
    const installed = this.#installed.get(id) ?? { current: oldVersion }
    this.#installed.set(id, installed)
    const isWatchdog = (): boolean => installed.trialBoot === machine.boots
    const version = isWatchdog() ? newVersion : installed.current
    return {
      version,
      home: version,
      isWatchdog,
      canReplaceItself: () => true,
      versionsOnDisk: () => [version],
      isCurrent: (home) => home === installed.current,
      install: async (wanted) => wanted,
      goBack: async () => false,
      readNote: () => installed.note,
      writeNote(note) {
        if (machine.isDiskFull) throw new Error('no space left')
        installed.note = note
      },
      startWatchdog: () => ({
        pid: 1,
        kill() {},
        begin: (brief) => this.#watch(machine, installed, brief),
      }),
    }
  }

  #watch(machine: Machine, installed: Installed, { id, watchMs }: Brief): void {
    const world = this.#world
    const { boots } = machine
    const after = (ms: number, run: () => void): void =>
      world.network.after(ms, () => machine.boots === boots && run())
    const restart = (): void => {
      world.agents.kill(machine.id)
      world.start(machine.id)
    }
    world.count('agents replaced')
    if (this.#isBroken && machine.id !== this.#upgrade!.canary)
      world.fail('canary', `${machine.id} tries a release that has not passed the canary`)
    installed.trialBoot = boots
    after(500, restart)
    after(watchMs, () => {
      installed.trialBoot = undefined
      installed.note = this.#isBroken
        ? failed(id, 'it is broken')
        : { attempt: { id, state: 'well' } }
      if (this.#isBroken) restart()
      else installed.current = newVersion
    })
  }
}
