# What this release offered to programs. It is recorded, and never edited.

flow: output
nodejs_active_handles: {types: [gauge]}
nodejs_active_handles_total: {types: [gauge]}
nodejs_active_requests: {types: [gauge]}
nodejs_active_requests_total: {types: [gauge]}
nodejs_active_resources: {types: [gauge]}
nodejs_active_resources_total: {types: [gauge]}
nodejs_eventloop_lag_max_seconds: {types: [gauge]}
nodejs_eventloop_lag_mean_seconds: {types: [gauge]}
nodejs_eventloop_lag_min_seconds: {types: [gauge]}
nodejs_eventloop_lag_p50_seconds: {types: [gauge]}
nodejs_eventloop_lag_p90_seconds: {types: [gauge]}
nodejs_eventloop_lag_p99_seconds: {types: [gauge]}
nodejs_eventloop_lag_seconds: {types: [gauge]}
nodejs_eventloop_lag_stddev_seconds: {types: [gauge]}
nodejs_external_memory_bytes: {types: [gauge]}
nodejs_gc_duration_seconds: {types: [histogram]}
nodejs_heap_size_total_bytes: {types: [gauge]}
nodejs_heap_size_used_bytes: {types: [gauge]}
nodejs_heap_space_size_available_bytes: {types: [gauge]}
nodejs_heap_space_size_total_bytes: {types: [gauge]}
nodejs_heap_space_size_used_bytes: {types: [gauge]}
nodejs_version_info: {types: [gauge]}
process_cpu_seconds_total: {types: [counter]}
process_cpu_system_seconds_total: {types: [counter]}
process_cpu_user_seconds_total: {types: [counter]}
process_heap_bytes: {types: [gauge]}
process_max_fds: {types: [gauge]}
process_open_fds: {types: [gauge]}
process_resident_memory_bytes: {types: [gauge]}
process_start_time_seconds: {types: [gauge]}
process_virtual_memory_bytes: {types: [gauge]}
starling_allocations:
  types: [gauge]
  label state: {}
starling_backup_age_seconds: {types: [gauge]}
starling_backup_failures: {types: [gauge]}
starling_build_info:
  types: [gauge]
  label version: {}
starling_busy_seconds_total: {types: [counter]}
starling_conflicts: {types: [gauge]}
starling_effects_total: {types: [counter]}
starling_gossip_published_copies_total: {types: [counter]}
starling_gossip_published_total: {types: [counter]}
starling_gossip_received_total: {types: [counter]}
starling_job_complete:
  types: [gauge]
  label job_name: {}
  label type: {}
starling_job_failed:
  types: [gauge]
  label job_name: {}
  label type: {}
starling_job_healthy:
  types: [gauge]
  label job_name: {}
  label type: {}
starling_job_last_success_timestamp_seconds: {types: [gauge]}
starling_job_max_wanted:
  types: [gauge]
  label job_name: {}
  label type: {}
starling_job_min_healthy:
  types: [gauge]
  label job_name: {}
  label type: {}
starling_job_next_run_timestamp_seconds:
  types: [gauge]
  label job_name: {}
  label type: {}
starling_job_overdue_seconds:
  types: [gauge]
  label job_name: {}
  label type: {}
starling_job_restarts:
  types: [gauge]
  label job_name: {}
  label type: {}
starling_job_running:
  types: [gauge]
  label job_name: {}
  label type: {}
starling_job_waiting:
  types: [gauge]
  label job_name: {}
  label type: {}
starling_job_wanted:
  types: [gauge]
  label job_name: {}
  label type: {}
starling_jobs: {types: [gauge]}
starling_late_ticks_total: {types: [counter]}
starling_left_out:
  types: [gauge]
  label what: {}
starling_links: {types: [gauge]}
starling_members:
  types: [gauge]
  label state: {}
starling_message_bytes_received_total: {types: [counter]}
starling_message_bytes_sent_total: {types: [counter]}
starling_messages_received_total: {types: [counter]}
starling_messages_sent_total: {types: [counter]}
starling_network_dropped_total: {types: [counter]}
starling_node_capacity_cpu_cores:
  types: [gauge]
  label node: {}
starling_node_capacity_disk_bytes:
  types: [gauge]
  label node: {}
starling_node_capacity_gpus:
  types: [gauge]
  label node: {}
starling_node_capacity_memory_bytes:
  types: [gauge]
  label node: {}
starling_node_clock_ahead_seconds:
  types: [gauge]
  label node: {}
starling_node_committed_cpu_cores:
  types: [gauge]
  label node: {}
starling_node_committed_disk_bytes:
  types: [gauge]
  label node: {}
starling_node_committed_gpus:
  types: [gauge]
  label node: {}
starling_node_committed_memory_bytes:
  types: [gauge]
  label node: {}
starling_node_condition: {types: [gauge]}
starling_node_down: {types: [gauge]}
starling_node_used_cpu_cores:
  types: [gauge]
  label node: {}
starling_node_used_disk_bytes:
  types: [gauge]
  label node: {}
starling_node_used_memory_bytes:
  types: [gauge]
  label node: {}
starling_notifications_total:
  types: [counter]
  label type: {}
starling_overloaded_total: {types: [counter]}
starling_pending_requests: {types: [gauge]}
starling_persist_batches_total: {types: [counter]}
starling_persist_failures_total: {types: [counter]}
starling_persist_seconds_total: {types: [counter]}
starling_persist_writes_total: {types: [counter]}
starling_preemptions_total: {types: [counter]}
starling_queued_events: {types: [gauge]}
starling_quota_used_ratio:
  types: [gauge]
  label folder: {}
starling_records: {types: [gauge]}
starling_rejections_total: {types: [counter]}
starling_replica_apart_seconds: {types: [gauge]}
starling_state_used_ratio:
  types: [gauge]
  label limit: {}
starling_steps_total: {types: [counter]}
starling_storage_failed: {types: [gauge]}
starling_task_condition: {types: [gauge]}
starling_task_cpu_seconds_total:
  types: [counter]
  label job_name: {}
  label node: {}
  label slot: {}
  label task: {}
starling_task_memory_bytes:
  types: [gauge]
  label job_name: {}
  label node: {}
  label slot: {}
  label task: {}
starling_task_restarts_total:
  types: [counter]
  label job_name: {}
  label node: {}
  label slot: {}
  label task: {}
starling_tombstones: {types: [gauge]}
