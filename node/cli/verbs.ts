/**
 * Where each verb is defined. Only the files of the verbs that were typed are loaded, because a command line has to
 * answer in the time that a person does not notice. The help, the completion and a verb that does not exist need all.
 */
import type { Command } from 'commander'

export type Addition = (program: Command) => void

export interface VerbFile {
  /** The verbs that the file adds to the program, with their aliases. A test compares this with what it does. */
  readonly verbs: readonly string[]
  readonly load: () => Promise<Addition>
}

export const verbFiles: readonly VerbFile[] = [
  { verbs: ['run', 'plan'], load: async () => (await import('./run.ts')).addRun },
  { verbs: ['validate'], load: async () => (await import('./validate.ts')).addValidate },
  { verbs: ['up'], load: async () => (await import('./compat/up.ts')).addUp },
  { verbs: ['down'], load: async () => (await import('./compat/down.ts')).addDown },
  { verbs: ['convert'], load: async () => (await import('./compat/convert.ts')).addConvert },
  { verbs: ['dispatch', 'runs'], load: async () => (await import('./dispatch.ts')).addDispatch },
  { verbs: ['status'], load: async () => (await import('./status.ts')).addStatus },
  {
    verbs: ['jobs', 'history', 'export'],
    load: async () => (await import('./jobs.ts')).addJobs,
  },
  { verbs: ['scale'], load: async () => (await import('./scale.ts')).addScale },
  {
    verbs: ['autoscale', 'pools'],
    load: async () => (await import('./autoscale.ts')).addAutoscale,
  },
  { verbs: ['ps'], load: async () => (await import('./ps.ts')).addPs },
  { verbs: ['top'], load: async () => (await import('./top/top.ts')).addTop },
  { verbs: ['stop', 'cancel', 'start'], load: async () => (await import('./stop.ts')).addStop },
  { verbs: ['ended'], load: async () => (await import('./ended.ts')).addEnded },
  { verbs: ['logs'], load: async () => (await import('./logs.ts')).addLogs },
  { verbs: ['exec'], load: async () => (await import('./exec/exec.ts')).addExec },
  { verbs: ['cp'], load: async () => (await import('./exec/cp.ts')).addCopy },
  {
    verbs: ['forward', 'port-forward'],
    load: async () => (await import('./exec/forward.ts')).addForward,
  },
  { verbs: ['why', 'graph'], load: async () => (await import('./explain/why.ts')).addWhy },
  {
    verbs: ['deployments', 'promote', 'pause', 'resume', 'restart', 'rollback'],
    load: async () => (await import('./deployments.ts')).addDeployments,
  },
  {
    verbs: ['nodes', 'watchers', 'drain', 'cordon', 'uncordon', 'label'],
    load: async () => (await import('./nodes.ts')).addNodes,
  },
  {
    verbs: ['rebalance'],
    load: async () => (await import('./rebalance/rebalance.ts')).addRebalance,
  },
  {
    verbs: ['join-command', 'join-tokens'],
    load: async () => (await import('./access/join.ts')).addJoin,
  },
  {
    verbs: ['context'],
    load: async () => (await import('./access/context.ts')).addContext,
  },
  { verbs: ['allow'], load: async () => (await import('./access/allow.ts')).addAllow },
  { verbs: ['keyring'], load: async () => (await import('./access/keyring.ts')).addKeyring },
  {
    verbs: ['token', 'tokens', 'login', 'whoami'],
    load: async () => (await import('./access/tokens.ts')).addTokens,
  },
  { verbs: ['audit', 'authority'], load: async () => (await import('./access/audit.ts')).addAudit },
  { verbs: ['upgrade'], load: async () => (await import('./upgrade/upgrade.ts')).addUpgrade },
  { verbs: ['push'], load: async () => (await import('./artifacts/push.ts')).addPush },
  {
    verbs: ['artifacts', 'artifact'],
    load: async () => (await import('./artifacts/list.ts')).addArtifacts,
  },
  { verbs: ['lock'], load: async () => (await import('./artifacts/lock.ts')).addLock },
  { verbs: ['mesh'], load: async () => (await import('./mesh.ts')).addMesh },
  { verbs: ['services'], load: async () => (await import('./services.ts')).addServices },
  { verbs: ['routes'], load: async () => (await import('./routes.ts')).addRoutes },
  {
    verbs: ['secrets', 'secret'],
    load: async () => (await import('./secrets.ts')).addSecrets,
  },
  { verbs: ['vars'], load: async () => (await import('./variables.ts')).addVariables },
  { verbs: ['alerts'], load: async () => (await import('./alerts.ts')).addAlerts },
  { verbs: ['deletions'], load: async () => (await import('./deletions.ts')).addDeletions },
  { verbs: ['conflicts'], load: async () => (await import('./conflicts.ts')).addConflicts },
  { verbs: ['shards'], load: async () => (await import('./shards.ts')).addShards },
  { verbs: ['isolate'], load: async () => (await import('./isolate.ts')).addIsolate },
  {
    verbs: ['quotas', 'preemption'],
    load: async () => (await import('./quotas.ts')).addQuotas,
  },
  {
    verbs: ['volumes', 'volume'],
    load: async () => (await import('./volumes.ts')).addVolumes,
  },
  {
    verbs: ['packages', 'describe'],
    load: async () => (await import('./packages/list.ts')).addPackages,
  },
  { verbs: ['package'], load: async () => (await import('./packages/package.ts')).addPackage },
  { verbs: ['install'], load: async () => (await import('./packages/install.ts')).addInstall },
  {
    verbs: ['uninstall'],
    load: async () => (await import('./packages/uninstall.ts')).addUninstall,
  },
  {
    verbs: ['kubeconfig'],
    load: async () => (await import('./access/kubeconfig.ts')).addKubeconfig,
  },
  { verbs: ['doctor'], load: async () => (await import('./explain/doctor.ts')).addDoctor },
  { verbs: ['advice'], load: async () => (await import('./explain/advice.ts')).addAdvice },
  { verbs: ['events', 'failures'], load: async () => (await import('./events.ts')).addEvents },
  { verbs: ['size'], load: async () => (await import('./size.ts')).addSize },
  { verbs: ['what-if'], load: async () => (await import('./what-if.ts')).addWhatIf },
  {
    verbs: ['backup', 'restore'],
    load: async () => (await import('./backup/verbs.ts')).addBackup,
  },
  { verbs: ['backups'], load: async () => (await import('./backup/backups.ts')).addBackups },
  { verbs: ['snapshot'], load: async () => (await import('./snapshot.ts')).addSnapshot },
]

/** Returns the files that define what these words may mean: those of the verbs among them, or all. */
export function filesFor(
  files: readonly VerbFile[],
  words: readonly string[],
): readonly VerbFile[] {
  if (words.length === 1 && ['--version', '-V'].includes(words[0]!)) return []
  const typed = files.filter(({ verbs }) => verbs.some((verb) => words.includes(verb)))
  return typed.length === 0 || words.includes('completion') ? files : typed
}
