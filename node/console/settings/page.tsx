/** What this agent runs with, and what this browser remembers of the console. */

import type { ShownSetting } from '../../agent/settings-route.ts'
import { linkTo } from '../data/address.ts'
import { may } from '../data/caller.ts'
import { ask, forgetToken, token } from '../data/client.ts'
import { cluster } from '../data/cluster.ts'
import { live, useLive } from '../data/live.ts'
import { type Theme, theme, themes } from '../data/theme.ts'
import { versionInWords } from '../nodes/version.ts'
import { Button } from '../parts/controls.tsx'
import { Opening, Section } from '../parts/section.tsx'
import { AddMachines } from './join.tsx'
import { Shards } from './shards.tsx'
import { Upgrade } from './upgrade.tsx'
import './settings.css'

const settings = live(() => ask<{ items: ShownSetting[] }>('/v1/settings'), { everyMs: 60_000 })

export function SettingsPage() {
  const shown = useLive(settings)?.items ?? []
  const agent = cluster.value.value
  const name = agent && <a href={linkTo('nodes', agent.name)}>{agent.name}</a>
  return (
    <>
      <Opening more="An agent reads its settings at startup from flags, environment variables or a file.">
        {name ?? 'This agent'} runs {agent ? versionInWords(agent) : 'version …'}.
      </Opening>
      <div class="stack">
        <Section title="This browser">
          <dl class="settings">
            <dt>Theme</dt>
            <dd>
              <ThemeChoice />
            </dd>
            <dt>Token</dt>
            <dd>
              <TokenState />
            </dd>
          </dl>
        </Section>
        {may('admin everywhere') && <AddMachines />}
        {may('admin everywhere') && <Upgrade />}
        {may('admin everywhere') && <Shards />}
        <Section title="This agent">
          <dl class="settings">
            {shown.map(({ name, value, help }) => (
              <>
                <dt key={name}>--{name}</dt>
                <dd>
                  <span class="mono">{value}</span>
                  <small class="quiet">{help}</small>
                </dd>
              </>
            ))}
          </dl>
        </Section>
        <p class="quiet">
          The console uses only the public{' '}
          <a href="/openapi.json" class="link">
            HTTP API
          </a>
          .
        </p>
      </div>
    </>
  )
}

function ThemeChoice() {
  return (
    <span class="choice" role="radiogroup" aria-label="Theme">
      {Object.entries(themes).map(([each, word]) => (
        <label key={each}>
          <input
            type="radio"
            name="theme"
            checked={theme.value === each}
            onChange={() => {
              theme.value = each as Theme
            }}
          />
          {word}
        </label>
      ))}
    </span>
  )
}

function TokenState() {
  if (token() === undefined) return <>Not required</>
  return (
    <>
      Stored until you close this tab.{' '}
      <Button class="btn small" onClick={forgetToken}>
        Log out
      </Button>
    </>
  )
}
