/** Variables, and the files of tasks that are rendered from variables and secrets. */
import type { Context, Feature } from '../../api/feature.ts'
import { variableRoutes } from './routes.ts'
import { TaskFiles } from './task-files.ts'
import { fileHooks } from './task-hooks.ts'

export function variablesFeature(context: Context): Feature {
  const { backend, self, dataDir, secrets, runtimes, logger, view } = context
  const warn = (text: string): void => logger.warn(text)
  const taskFiles = new TaskFiles({ node: self, dataDir, secrets, runtimes, view, warn })
  return {
    taskHooks: fileHooks(taskFiles),
    routes: variableRoutes(backend),
    controllers: [taskFiles.controller],
    onChange: () => taskFiles.onChange(),
  }
}
