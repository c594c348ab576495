# Alert rules for Prometheus. Name this file under `rule_files` of its configuration.
# docs/operations/monitoring.md says what the metrics mean. `job` is what Prometheus calls the cluster: see `job_name` there.
#
# One agent tells of each job. If that agent goes, nobody does until Prometheus has asked the next one. An alert would end
# and begin again, so the rules about jobs take the last answer of two minutes. Let Prometheus ask at least once a minute.
groups:
  - name: starling
    rules:
      - alert: StarlingJobBelowItsPromise
        expr: >-
          min by (job, job_name) (last_over_time(starling_job_healthy[2m]))
          < max by (job, job_name) (last_over_time(starling_job_min_healthy[2m]))
        for: 2m
        labels: { severity: critical }
        annotations:
          summary: "{{ $labels.job_name }} has fewer healthy instances than its update.minHealthy: {{ $value }}"
          description: "`starling status {{ $labels.job_name }}` says what has failed and what is waited for."

      - alert: StarlingInstancesWait
        expr: max by (job, job_name) (last_over_time(starling_job_waiting{type!="batch"}[2m])) > 0
        for: 15m
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.job_name }} has instances that find no place: {{ $value }}"
          description: "`starling why {{ $labels.job_name }}` says what each node lacks."

      - alert: StarlingServiceDegraded
        expr: max by (job, job_name) (starling_task_condition{code="alert"}) > 0
        for: 2m
        labels: { severity: warning }
        annotations:
          summary: "An alert check of {{ $labels.job_name }} is failing"
          description: "`starling status {{ $labels.job_name }}` shows what it reports."

      - alert: StarlingBatchFailed
        expr: max by (job, job_name) (last_over_time(starling_job_failed[2m])) > 0
        labels: { severity: warning }
        annotations:
          summary: "The batch {{ $labels.job_name }} has failed: {{ $value }} of its instances are not tried again"
          description: "`starling status {{ $labels.job_name }}` shows how, with their last lines."

      # The time of a run counts, so this has to be more than the longest one takes.
      - alert: StarlingScheduleOverdue
        expr: max by (job, job_name) (last_over_time(starling_job_overdue_seconds[2m])) > 7200
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.job_name }} should have succeeded {{ $value | humanizeDuration }} ago"
          description: "`starling runs {{ $labels.job_name }}` says how its last runs ended. Runs that were dispatched do not count."

      # An instance that fails is tried on one node after the other, so its slot counts on all of them together. Those of a
      # system job, which has one on each node, count one by one.
      - alert: StarlingTaskRestartsOften
        expr: >-
          max by (job, job_name) (
          sum by (job, job_name, slot) (increase(starling_task_restarts_total[15m]))
          unless on (job, job_name) last_over_time(starling_job_wanted{type="system"}[15m])
          or sum by (job, job_name, node) (increase(starling_task_restarts_total[15m]))
          ) > 5
        labels: { severity: warning }
        annotations:
          summary: "Tasks of {{ $labels.job_name }} restart again and again: {{ $value | humanize }} times in 15 minutes"
          description: "`starling status {{ $labels.job_name }}` shows how they end."

      - alert: StarlingNodeDown
        expr: max by (job, node) (starling_node_down) > 0
        for: 2m
        labels: { severity: critical }
        annotations:
          summary: "The node {{ $labels.node }} is down"
          description: "What it ran is started elsewhere, as far as there is room: `starling ps` shows it."

      # If all machines are gone, no agent is left to say that they are down.
      - alert: StarlingNoAgentAnswers
        expr: count by (job) (last_over_time(starling_build_info[1d])) unless count by (job) (starling_build_info)
        for: 2m
        labels: { severity: critical }
        annotations:
          summary: "No agent of {{ $labels.job }} answers"
          description: "All machines are gone or out of reach, or the token of Prometheus is no longer accepted."

      # The sums are only a lower bound, since each instance has to fit on one node.
      - alert: StarlingNoRoomToLoseANode
        expr: >-
          (sum by (job) (starling_node_committed_memory_bytes)
          > sum by (job) (starling_node_capacity_memory_bytes) - max by (job) (starling_node_capacity_memory_bytes)
          or sum by (job) (starling_node_committed_cpu_cores)
          > sum by (job) (starling_node_capacity_cpu_cores) - max by (job) (starling_node_capacity_cpu_cores))
          and count by (job) (starling_node_capacity_cpu_cores) > 1
        for: 30m
        labels: { severity: warning }
        annotations:
          summary: "Without its largest node, {{ $labels.job }} would have no room for all that runs"
          description: "`starling what-if --power-off NODE` says what would wait. Add a machine, or let jobs ask for less."

      # Half of a cluster that is cut in two may be out of reach of Prometheus, too.
      - alert: StarlingAgentsDisagreeOnMembers
        expr: max by (job) (starling_members{state="alive"}) != min by (job) (starling_members{state="alive"})
        for: 5m
        labels: { severity: critical }
        annotations:
          summary: "Some agents see other nodes than the rest"
          description: "The network between them is probably cut. Compare `starling nodes` of two agents."

      - alert: StarlingClockWrong
        expr: abs(starling_node_clock_ahead_seconds) > 0
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: "The clock of {{ $labels.node }} is {{ $value }} s off"
          description: "The node works with the time of the others, and decides nothing for them. Set its clock, with NTP if possible."

      - alert: StarlingReplicasApart
        expr: starling_replica_apart_seconds > 300
        for: 5m
        labels: { severity: critical }
        annotations:
          summary: "The agent at {{ $labels.instance }} has held other records than a neighbour for {{ $value }} s"
          description: "It should take seconds. See whether the agents reach each other, and what `starling nodes` and their logs say."

      - alert: StarlingStorageFails
        expr: starling_storage_failed > 0
        for: 1m
        labels: { severity: critical }
        annotations:
          summary: "The agent at {{ $labels.instance }} cannot write to its disk"
          description: "It takes no new work and no changes until it can. Its log says why; the usual cause is a full disk."

      - alert: StarlingBackupsFail
        expr: max(starling_backup_failures) > 0
        for: 1h
        labels: { severity: warning }
        annotations:
          summary: "The last {{ $value }} backups have failed or are incomplete"
          description: "Run `starling backups` to see why."
