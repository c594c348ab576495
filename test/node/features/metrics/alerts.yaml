# When alerts come and go, for `promtool test rules`. files.test.ts runs it where there is a promtool.
rule_files: [../../../../node/features/packages/catalog/prometheus/alerts.yaml]
evaluation_interval: 15s
tests:
  - name: an alert about a job goes on when the agent that told of it is gone
    interval: 15s
    input_series:
      - series: starling_job_healthy{job="c", instance="a", job_name="web", type="service"}
        values: 1x20 stale
      - series: starling_job_min_healthy{job="c", instance="a", job_name="web", type="service"}
        values: 3x20 stale
      - series: starling_job_healthy{job="c", instance="b", job_name="web", type="service"}
        values: _x24 1x20 3x20
      - series: starling_job_min_healthy{job="c", instance="b", job_name="web", type="service"}
        values: _x24 3x40
    alert_rule_test:
      - { eval_time: 1m, alertname: StarlingJobBelowItsPromise }
      - eval_time: 5m45s
        alertname: StarlingJobBelowItsPromise
        exp_alerts: &below
          - exp_labels: { job: c, job_name: web, severity: critical }
            exp_annotations:
              summary: "web has fewer healthy instances than its update.minHealthy: 1"
              description: "`starling status web` says what has failed and what is waited for."
      - { eval_time: 6m30s, alertname: StarlingJobBelowItsPromise, exp_alerts: *below }
      - { eval_time: 14m, alertname: StarlingJobBelowItsPromise }

  - name: a job that is below its promise for a moment is no alert
    interval: 15s
    input_series:
      - series: starling_job_healthy{job="c", instance="a", job_name="web", type="service"}
        values: 3x8 0x6 3x20
      - series: starling_job_min_healthy{job="c", instance="a", job_name="web", type="service"}
        values: 3x40
    alert_rule_test:
      - { eval_time: 3m30s, alertname: StarlingJobBelowItsPromise }

  - name: one restart of a system job on each node is no alert, and many on one node are
    interval: 1m
    input_series:
      - series: starling_job_wanted{job="c", instance="a", job_name="proxy", type="system"}
        values: 8x20 stale
      - series: starling_task_restarts_total{job="c", job_name="proxy", slot="0", task="main", node="n1"}
        values: 0x16 1x20 1+1x20
      - series: starling_task_restarts_total{job="c", job_name="proxy", slot="0", task="main", node="n2"}
        values: 0x16 1x40
      - series: starling_task_restarts_total{job="c", job_name="proxy", slot="0", task="main", node="n3"}
        values: 0x16 1x40
      - series: starling_task_restarts_total{job="c", job_name="proxy", slot="0", task="main", node="n4"}
        values: 0x16 1x40
      - series: starling_task_restarts_total{job="c", job_name="proxy", slot="0", task="main", node="n5"}
        values: 0x16 1x40
      - series: starling_task_restarts_total{job="c", job_name="proxy", slot="0", task="main", node="n6"}
        values: 0x16 1x40
      - series: starling_job_wanted{job="c", instance="b", job_name="proxy", type="system"}
        values: _x22 8x40
    alert_rule_test:
      - { eval_time: 20m, alertname: StarlingTaskRestartsOften }
      - { eval_time: 21m, alertname: StarlingTaskRestartsOften }
      - eval_time: 50m
        alertname: StarlingTaskRestartsOften
        exp_alerts:
          - exp_labels: { job: c, job_name: proxy, severity: warning }
            exp_annotations:
              summary: "Tasks of proxy restart again and again: 12 times in 15 minutes"
              description: "`starling status proxy` shows how they end."

  - name: it is an alert when the last agent has gone, and not before
    interval: 1m
    input_series:
      - { series: 'starling_build_info{job="c", instance="a"}', values: 1x5 stale }
      - { series: 'starling_build_info{job="c", instance="b"}', values: 1x20 stale }
    alert_rule_test:
      - { eval_time: 19m, alertname: StarlingNoAgentAnswers }
      - eval_time: 25m
        alertname: StarlingNoAgentAnswers
        exp_alerts:
          - exp_labels: { job: c, severity: critical }
            exp_annotations:
              summary: No agent of c answers
              description: All machines are gone or out of reach, or the token of Prometheus is no longer accepted.

  - name: the others have to have room for the work of the largest node, unless it is alone
    interval: 1m
    input_series:
      - { series: 'starling_node_capacity_cpu_cores{job="c", instance="a"}', values: 8x130 }
      - { series: 'starling_node_capacity_cpu_cores{job="c", instance="b"}', values: 4x85 stale }
      - { series: 'starling_node_committed_cpu_cores{job="c", instance="a"}', values: 4x40 5x90 }
    alert_rule_test:
      - { eval_time: 39m, alertname: StarlingNoRoomToLoseANode }
      - eval_time: 80m
        alertname: StarlingNoRoomToLoseANode
        exp_alerts:
          - exp_labels: { job: c, severity: warning }
            exp_annotations:
              summary: Without its largest node, c would have no room for all that runs
              description: "`starling what-if --power-off NODE` says what would wait. Add a machine, or let jobs ask for less."
      - { eval_time: 125m, alertname: StarlingNoRoomToLoseANode }

  - name: only the condition of an alert check means a degraded service
    interval: 1m
    input_series:
      - {
          series: 'starling_task_condition{job="c", job_name="kafka", code="alert"}',
          values: 1x5 stale,
        }
      - { series: 'starling_task_condition{job="c", job_name="web", code="paused"}', values: 1x10 }
    alert_rule_test:
      - eval_time: 4m
        alertname: StarlingServiceDegraded
        exp_alerts:
          - exp_labels: { job: c, job_name: kafka, severity: warning }
            exp_annotations:
              summary: An alert check of kafka is failing
              description: "`starling status kafka` shows what it reports."
      - { eval_time: 8m, alertname: StarlingServiceDegraded }
