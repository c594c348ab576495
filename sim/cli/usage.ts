/** The help texts of `starling sim` and `starling replay`, and the error about a wrong command line. */

export class UsageError extends Error {}

export const shortUsage = {
  sim: `usage: starling sim [--scenario NAME|FILE] [--members N] [--seed N] [--report DIR] …
       starling sim --from SNAPSHOT [--kill NODE] [--scale JOB=N] [--deploy FILE] …
       starling sim list | compare A B | --help
`,
  replay: `usage: starling replay [--json] RECORD
`,
}

export const replayUsage = `${shortUsage.replay}
Runs an agent's flight record again. The same events at the same times must have the same effects. It stops at the first
step that has others, and shows the event, the expected effects and the actual ones. \`starling agent --record FILE\`
writes a record. An agent or a simulation that ends because of a bug writes one as well.

  --json                  print the result as JSON, with all effects of the step that differs
  --help

exit codes: 0 no difference, 1 a difference or a file that cannot be read, 2 wrong usage
`

export const fullUsage = `usage: starling sim [options]            run a scenario on simulated machines
       starling sim --from SNAPSHOT …    predict what would happen to a real cluster
       starling sim list                 list the scenarios of the library
       starling sim show NAME            print a scenario as a file, to change and run it
       starling sim compare A B          compare two reports; A and B are directories of --report

what to run
  --scenario NAME|FILE    a scenario of the library, or a YAML file; without it one is drawn from the seed
  --members N             use N machines instead of the scenario's number
  --shard-holders N|all   keep the allocations of each service on N nodes, or on all
  --seconds N             simulate N seconds of load and faults instead of the scenario's time
  --seed N                the seed of all random choices: the same seed gives the same run (1)
  --seeds N               run N seeds, and print a line for each (1)
  --workers N             run N of the seeds at a time, each in its own thread (one for each core)
  --trace NAME DIR        use the machines and tasks of a recorded cluster; known: alibaba-gpu-2023,
                          alibaba-dlrm-2025, and swf for DIR/log.swf
  --speed X               play the trace X times as fast (1)

what if (each change comes when the cluster has converged after the previous one; each option can be repeated)
  --from SNAPSHOT         start from the nodes, jobs and allocations in a file of \`starling snapshot\`
  --kill A,B              kill these nodes and their tasks, all at the same moment
  --power-off A,B         the same, but the others are not notified: not even connections are reset
  --drain A,B             drain these nodes
  --add N:cpu=C,memory=M  add N nodes with C millicores and M MiB; also disk=, gpu=, and labels such as zone=a
  --add N:like=A          add N nodes that are like node A
  --scale JOB=N           scale the job to N instances
  --deploy FILE           submit the job in a YAML or JSON file, as \`starling run\` does
  --stop JOB              delete the job
  --rebalance all         rebalance; or only for some of spread,affinity,load; stop-first and move-volumes may follow
  --changes FILE          make all changes of a file, which has the form of a request to POST /v1/what-if
  --why JOB[:SLOT]        predict nothing, and print as JSON what \`starling why --from\` shows
  --progress              print JSON lines: four times a second the progress, and at the end the result
  --seeds N               predict N times and say what differed (15 times for up to 40 nodes, fewer for more)
  --seconds N             wait up to N simulated seconds after each change until the cluster has converged (120)

results
  --report DIR            write DIR/report.html, one page with charts, DIR/report.json, and DIR/timeline.jsonl, which
                          the console of an agent opens at #/simulations
  --record MEMBER         write the flight record of a node to MEMBER-seed-N.record
  --json                  print the report as JSON
  --events                print every event: its time in µs, the machine, and what happened
  --help

A run boots the cluster and applies load and faults (safety). Then it repairs everything and lets the cluster
converge (liveness). Ctrl-C ends it with a report so far.

exit codes: 0 all guarantees and expectations were met, or the prediction is done; 1 they were not, or a snapshot
            or job cannot be read; 2 wrong usage, or a scenario, trace or report cannot be read; 130 interrupted

examples
  starling sim --scenario rack-loss --seed 7
  starling sim --members 5000 --scenario quiet --report out
  starling sim --seeds 100
  starling sim --from now.json --kill node7 --add 5:cpu=16000,memory=65536 --scale web=40 --deploy job.yaml
  starling sim --trace alibaba-gpu-2023 ~/traces/alibaba-gpu-2023 --speed 10000
`
