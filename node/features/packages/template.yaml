# A package of your own. It works as it is:
#   starling install ./NAME.yaml              and `starling install ./NAME.yaml --dry-run` prints the job that it makes
#   starling package run NAME status
#   starling uninstall NAME --volumes
# Then make it yours, from the top to the bottom. After a change: starling install ./NAME.yaml --upgrade
package: NAME
version: 1.0-1 # the version of the program, and then that of this file
description: Says something every few seconds

# What people can choose: `--set greeting=hi`. Types are text, integer and boolean; an integer may have min and max.
options:
  greeting: { type: text, default: hello, description: what it says }
  pause: { type: integer, default: 5, min: 1, max: 3600, description: seconds between two lines }
  copies: { type: integer, default: 1, min: 1, description: how many instances run }

# These get a random value at the first installation, and keep it.
secrets: ["{package.name}-password"]

# Jobs as in any job file. {package.OPTION} is filled in now, {starling.…} and $VARIABLES by the node that runs the task.
jobs:
  - id: "{package.name}"
    count: "{package.copies}"
    volumes: [{ name: data, size: 16 }] # MiB. What the program must not forget belongs there: $VOLUME_DATA
    # services: [{ name: "{package.base}", port: http }]       # others find the port by this name
    tasks:
      - name: server
        # The program itself. `starling lock ./NAME.yaml` writes the checksums. Sources are URLs, and packages of conda, PyPI,
        # Maven and npm; most servers are in conda-forge:
        # artifacts:
        #   - source: conda:conda-forge/linux-64/redis-server-8.8.0-h9a70dda_0.conda
        files:
          - path: start.sh
            text: |
              while :; do
                echo "$GREETING from instance $STARLING_SLOT" | tee "$VOLUME_DATA/last"
                sleep {package.pause}
              done
          # Each file in commands/ is a command: `starling package run NAME status`. It should end with 0 if all is well.
          - path: commands/status
            text: cat "$VOLUME_DATA/last"
        process: { command: [sh, start.sh] }
        # A text that people choose reaches a script by its environment, and never stands in the script itself.
        env: { GREETING: "{package.greeting}", PASSWORD: { secret: "{package.name}-password" } }
        # ports: [{ name: http }]          # a free port, in $PORT_HTTP; the program listens at $HOST
        resources: { cpu: 50, memory: 32 } # millicores and MiB
        # An instance counts as healthy once its checks pass. Others are `type: http` and `type: tcp`, with a port.
        checks:
          [{ type: command, command: [test, -s, "{starling.volume.data}/last"], interval: 2s }]

# What people read once all of it is up.
ready: |
  It is up: `starling logs {package.name}` shows what it says.
