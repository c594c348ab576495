# yaml-language-server: $schema=http://127.0.0.1:4600/v1/job-schema.json
id: report
type: batch              # each instance runs to completion
count: 3                 # instances split the work by index: 0, 1 and 2
batch:
  parallelism: 2         # how many instances run at once
  deadline: 1h           # the job fails if it takes longer
tasks:
  - name: main
    process:
      command: [sh, -c, 'echo "part $STARLING_SLOT of the report is ready"']
    resources:
      cpu: 100           # millicores: 1000 is one core
      memory: 32         # MiB
restart:
  attempts: 2            # retries per instance; with 0, the work never starts twice
