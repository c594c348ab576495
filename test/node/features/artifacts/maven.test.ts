/** What a Maven package needs to run, by the rules of Maven, from a repository of our own. */

import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { createServer, type Server } from 'node:http'
import type { AddressInfo } from 'node:net'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { dependenciesOf } from '../../../../node/features/artifacts/maven/dependencies.ts'
import { fillProperties } from '../../../../node/features/artifacts/maven/project.ts'

const maven = suite('maven')
const home = mkdtempSync(join(tmpdir(), 'starling-maven-'))
const machine = { env: {}, home }
let server: Server
let projects: { [name: string]: string }

maven.before(async () => {
  server = createServer(({ url }, answer) => {
    const [, artifact] = /^\/g\/([^/]+)\//.exec(url ?? '') ?? []
    const body = projects[artifact ?? '']
    if (body === undefined) answer.writeHead(404).end()
    else answer.end(`<?xml version="1.0"?><!-- <a> --><project>${body}</project>`)
  })
  await new Promise<void>((resolve) => server.listen(0, '127.0.0.1', resolve))
  const url = `http://127.0.0.1:${(server.address() as AddressInfo).port}`
  mkdirSync(join(home, '.m2'))
  const mirror = `<mirror><id>own</id><mirrorOf>*</mirrorOf><url>${url}</url></mirror>`
  writeFileSync(join(home, '.m2/settings.xml'), `<settings><mirrors>${mirror}</mirrors></settings>`)
})
maven.after(() => {
  server.closeAllConnections()
  server.close()
  rmSync(home, { recursive: true })
})

const need = (artifact: string, version = '', more = '') =>
  `<dependency><groupId>g</groupId><artifactId>${artifact}</artifactId>${
    version && `<version>${version}</version>`
  }${more}</dependency>`
const needs = (...all: string[]) => `<dependencies>${all.join('')}</dependencies>`
const manages = (...all: string[]) =>
  `<dependencyManagement>${needs(...all)}</dependencyManagement>`
const parent = (artifact: string) =>
  `<parent><groupId>g</groupId><artifactId>${artifact}</artifactId><version>1</version></parent>`

interface Case {
  readonly projects: { readonly [name: string]: string }
  readonly found: readonly string[]
}

const cases: { readonly [what: string]: Case } = {
  'neither tests nor what is optional or provided': {
    projects: {
      a: needs(
        need('test', '1', '<scope>test</scope>'),
        need('provided', '1', '<scope>provided</scope>'),
        need('optional', '1', '<optional>true</optional>'),
        need('runtime', '1', '<scope>runtime</scope>'),
      ),
      runtime: '',
    },
    found: ['g:runtime:1'],
  },
  'of two versions the nearer one, with what that one needs': {
    projects: {
      a: needs(need('b', '1'), need('c', '1')),
      b: needs(need('far', '1')),
      c: needs(need('d', '2')),
      d: '',
      far: needs(need('d', '1'), need('c', '9')),
    },
    found: ['g:b:1', 'g:c:1', 'g:far:1', 'g:d:2'],
  },
  'versions from a parent, and from a list that it imports': {
    projects: {
      a: parent('parent') + needs(need('b'), need('c')),
      parent: `<properties><b.version>\${base}.5</b.version><base>1</base></properties>${manages(
        need('b', `\${b.version}`),
        need('bom', '1', '<type>pom</type><scope>import</scope>'),
      )}`,
      bom: manages(need('b', '9'), need('c', `\${project.version}`)),
      b: '',
      c: '',
    },
    found: ['g:b:1.5', 'g:c:1'],
  },
  'nothing that is excluded': {
    projects: {
      a: needs(
        need(
          'b',
          '1',
          '<exclusions><exclusion><groupId>g</groupId><artifactId>c</artifactId></exclusion></exclusions>',
        ),
      ),
      b: needs(need('c', '1'), need('d', '1')),
      d: needs(need('c', '1')),
    },
    found: ['g:b:1', 'g:d:1'],
  },
  'other files of a package by their names': {
    projects: { a: needs(need('b', '1', '<classifier>linux</classifier>'), need('b', '1')), b: '' },
    found: ['g:b:jar:linux:1', 'g:b:1'],
  },
}

for (const [what, { projects: given, found }] of Object.entries(cases))
  maven(what, async () => {
    projects = given
    assert.equal(await dependenciesOf(['g:a:1'], machine), found)
  })

maven('a range is refused, and the refusal says what to do', async () => {
  projects = { a: needs(need('b', '[1,2)')), b: '' }
  const failure = String(await dependenciesOf(['g:a:1'], machine).catch(String))
  assert.match(failure, /g:a:1 asks for g:b in version \[1,2\): add that package to the artifacts/)
  assert.equal(await dependenciesOf(['g:a:1', 'g:b:1'], machine), [])
})

maven('a long property that names itself is not copied again and again', () => {
  const value = `\${a}${'x'.repeat(16_000)}`
  assert.is(fillProperties(value, new Map([['a', value]])), value)
})

maven.run()
