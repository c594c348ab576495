# yaml-language-server: $schema=http://127.0.0.1:4600/v1/job-schema.json
id: backup
type: batch
schedule:
  cron: '0 3 * * *'      # minute, hour, day, month, weekday; or use `every: 10m`
  timezone: Europe/Berlin
  concurrency: forbid    # skips a run while the previous one is active
  startDeadline: 1h      # after an outage, the last missed run may start this late
tasks:
  - name: main
    process:
      command: [sh, -c, 'echo "a backup of $STARLING_SCHEDULED_TIME"']
    resources:
      cpu: 100           # millicores: 1000 is one core
      memory: 32         # MiB
restart:
  attempts: 2            # retries per run; with 0, the work never starts twice
