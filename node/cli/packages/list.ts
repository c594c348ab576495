/** `packages` lists the packages that come with Starling, and `describe` shows the options of one. */

import type { Command } from 'commander'
import { CommandFailure } from '../../client/failure.ts'
import { optionsIn } from '../../features/packages/labels.ts'
import type { Package } from '../../features/packages/package.ts'
import { findPackage, listPackages } from '../../features/packages/sources.ts'
import { jobsOf, versionOf } from '../../features/packages/versions.ts'
import { type CommonOptions, print, printJson, reading } from '../command.ts'
import { table } from '../text/table.ts'
import { explained, type InstalledJob, installedJobs } from './installed.ts'

export function addPackages(program: Command): void {
  reading(program, 'packages', 'List the available and the installed packages').act(
    async (client, options: CommonOptions) => {
      const packages = await listPackages()
      const installed = await installedJobs(client)
      const namesOf = (of: string) => [
        ...new Set(installed.filter((each) => each.package === of).map(({ name }) => name)),
      ]
      if (options.json)
        return printJson({
          items: packages.map((each) => ({
            ...asListed(each),
            installedAs: namesOf(each.package),
          })),
        })
      const rows = packages.map(({ package: name, version, description }) => [
        ...[name, version, namesOf(name).join(', ') || '-', description],
      ])
      const known = new Set(packages.map((each) => each.package))
      const others = installed.filter((each) => !known.has(each.package))
      for (const { package: name, version } of new Map(
        others.map((each) => [each.package, each]),
      ).values())
        rows.push([name, version, namesOf(name).join(', '), 'custom package'])
      print(table(['PACKAGE', 'VERSION', 'INSTALLED AS', 'DESCRIPTION'], rows))
      print(showOptions(installed))
    },
  )
  program
    .command('describe <package>')
    .description('Show the options of a package')
    .option('--json', 'print JSON')
    .action(async (where: string, { json }: { json?: boolean }) => {
      const found = await explained(() => findPackage(where)).catch((error: unknown) => {
        if (!(error instanceof CommandFailure)) throw error
        // Users of kubectl expect this command to describe a job.
        throw new CommandFailure(error.message, [
          ...error.details,
          '`starling status JOB` describes a job',
        ])
      })
      const { package: name, version, description, licence, options } = found
      const versions = found.versions?.map((each) => each.version)
      if (json) printJson({ package: name, version, description, licence, options, versions })
      else print(describe(found))
    })
}

/** Programs read `artifacts`, `secrets` and `ready` as plain values. They get no conditional items. */
function asListed(found: Package): object {
  const version = versionOf(found, found.options.version?.default)
  const isText = (item: unknown): boolean => typeof item === 'string'
  return {
    ...found,
    jobs: version ? jobsOf(found, version) : found.jobs,
    secrets: found.secrets.filter(isText),
    ready: Array.isArray(found.ready) ? found.ready.filter(isText).join('\n') : found.ready,
  }
}

function showOptions(installed: readonly InstalledJob[]): string {
  const byName = new Map(installed.map((each) => [each.name, each]))
  const rows = [...byName.values()].map(({ name, version, job }) => {
    const options = Object.entries(optionsIn(job.spec.labels)).map((each) => each.join('='))
    return [name, version, options.join(' ') || '-']
  })
  return rows.length === 0 ? '' : `\n${table(['INSTALLED', 'VERSION', 'OPTIONS'], rows)}`
}

function describe(found: Package): string {
  const head = `${found.package} ${found.version}: ${found.description}\n`
  const licence = found.licence === undefined ? '' : `licence: ${found.licence}\n`
  const rows = Object.entries(found.options).map(([name, option]) => [
    ...[name, option.type, String(option.default), option.description],
  ])
  if (rows.length === 0) return `${head}${licence}It has no options.\n`
  return `${head}${licence}\n${table(['OPTION', 'TYPE', 'DEFAULT', 'DESCRIPTION'], rows)}${showVersions(found)}`
}

function showVersions({ versions = [] }: Package): string {
  const rows = versions.map(({ version, from }) => [version, from.join(', ') || '-'])
  return rows.length === 0 ? '' : `\n${table(['VERSION', 'CAN REPLACE'], rows)}`
}
