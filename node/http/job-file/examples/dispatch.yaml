# yaml-language-server: $schema=http://127.0.0.1:4600/v1/job-schema.json
id: resize
type: batch
parameters:              # the job runs only when it is dispatched:
  required: [width]      # `starling dispatch resize --param width=640 --payload list.txt --wait`
  payload: required      # a file of up to 16 KiB
tasks:
  - name: main
    process:
      command: [sh, -c, 'while read name; do echo "$name is $STARLING_PARAMETER_WIDTH wide"; done < "$STARLING_PAYLOAD"']
    resources:
      cpu: 100           # millicores: 1000 is one core
      memory: 32         # MiB
restart:
  attempts: 2            # retries per run; with 0, the work never starts twice
batch:
  deadline: 1h           # the job fails if it takes longer
  keep: 24h              # how long a finished run and its logs are kept
