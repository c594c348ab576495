/** Generates the reference of the agent's settings from their table. */
import { type SettingName, settingTable, spellingsOf } from '../../node/agent/settings.ts'
import { defaultConfig } from '../../protocol/base/config.ts'
import { code, page, table } from './markdown.ts'

const introduction = `Each setting has one name, and can be given in three ways. The first one that is present wins.

| Source | Example |
|---|---|
| Flag | \`starling agent --log-level debug\` |
| Environment variable | \`STARLING_LOG_LEVEL=debug\` |
| Settings file in YAML | \`log-level: debug\` |

\`--config FILE\` or \`STARLING_CONFIG\` names the settings file. An installed agent reads \`/etc/starling/agent.yaml\`.
\`starling agent --check\` validates the settings and starts nothing.
\`GET /v1/settings\` returns those of a running agent.`

const protocolIntroduction = `The settings file can tune the protocol under the key \`protocol\`, for example
\`protocol: { probeIntervalMs: 2000 }\`. Use the same values on all nodes. The [guarantees](../guarantees.md) and
[benchmarks](../benchmarks.md) are checked with the defaults. \`protocol/base/config.ts\` explains each value.`

export function agentReference(): string {
  const settings = Object.entries(settingTable).map(([name, { value, help, fallback }]) => {
    const [standard, ...older] = spellingsOf(name as SettingName)
    const oldNames = older.map((old) => `; its old name is ${code(`--${old}`)}`).join('')
    return [code(`--${standard} ${value}`), `${help}${oldNames}`, fallback]
  })
  const protocol = Object.entries(defaultConfig).map(([name, value]) => [code(name), String(value)])
  return page('Agent settings', 'node/agent/settings.ts', [
    introduction,
    '## Settings',
    table(['Setting', 'Description', 'Default'], settings),
    '## Protocol settings',
    protocolIntroduction,
    table(['Setting', 'Default'], protocol),
  ])
}
