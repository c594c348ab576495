/** Connects the resolver of services to the agent's network and disk. */

import { readFileSync } from 'node:fs'
import { rm } from 'node:fs/promises'
import { join } from 'node:path'
import type { Backend } from '../api/backend.ts'
import { askHolder } from '../api/service-changes.ts'
import { attempt } from '../base/attempt.ts'
import { writeSecret } from '../base/secret-file.ts'
import { knowsOtherNodes } from '../data/data-directory.ts'
import { Resolver, type ResolverInit } from '../tasks/services/resolver/resolver.ts'
import type { AdapterInit } from './adapters.ts'

interface Links extends Pick<ResolverInit, 'view' | 'hasCompared' | 'isReady' | 'dht'> {
  backend(): Backend
}

export function createResolver(
  { settings, controllers, directory }: AdapterInit,
  links: Links,
): Resolver {
  const file = join(settings.data, 'service-answers.json')
  return new Resolver({
    ...links,
    wantRecords: (job) => void links.backend().interests.knows({ job }),
    timers: controllers.timers,
    joins: settings.join.length > 0,
    isNew: !knowsOtherNodes(directory),
    ask: (member, tags, signal) => askHolder(links.backend(), member, tags, signal),
    store: {
      load: () => attempt(() => readFileSync(file, 'utf8')),
      save: (text) => (text === undefined ? rm(file, { force: true }) : writeSecret(file, text)),
    },
  })
}
