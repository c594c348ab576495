# yaml-language-server: $schema=http://127.0.0.1:4600/v1/job-schema.json
id: report
type: batch
schedule:
  after: [backup]        # runs after each successful run of this scheduled job
  concurrency: forbid    # runs never overlap
tasks:
  - name: main
    process:
      command: [sh, -c, 'echo "a report on the backup of $STARLING_SCHEDULED_TIME"']
    resources:
      cpu: 100           # millicores: 1000 is one core
      memory: 32         # MiB
restart:
  attempts: 2            # retries per run; with 0, the work never starts twice
