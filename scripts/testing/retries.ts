/** The test files that get a second try, each with its reason. Remove a file when its cause is fixed. */
export const retried: ReadonlyMap<string, string> = new Map([
  ['test/e2e/backups.test.ts', 'it can hang, probably when rclone is starved of CPU'],
  [
    'test/e2e/full-disk.test.ts',
    'a read can be refused after a restart, probably while the agent catches up',
  ],
  [
    'test/e2e/jobs/strict-slots.test.ts',
    'a request to a thawed agent can fail, probably on a closed idle connection',
  ],
  [
    'test/e2e/machine/machine.test.ts',
    'a node can print a warning after a restart at another address',
  ],
  ['test/e2e/nat.test.ts', 'NAT traversal can fail, and the suspected cause is not confirmed'],
  [
    'test/e2e/operations.test.ts',
    'a slot can be empty after SIGTERM, probably when its handover takes over 4 s',
  ],
  [
    'test/e2e/upgrade/first-release.test.ts',
    'a task of the released agent can crash before the upgrade',
  ],
  [
    'test/node/cluster/network/network.test.ts',
    'the handshakes of twenty members in one process time out when it is starved of CPU',
  ],
])
