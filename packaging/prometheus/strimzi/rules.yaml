# Series of Strimzi's dashboards that Prometheus computes from Headwater's. They need the relabelling of prometheus.yaml.
groups:
  - name: headwater-as-strimzi
    rules:
      - record: kafka_server_raftmetrics_append_records_rate
        expr: rate(kafka_server_raftmetrics_append_records_total[5m])
      - record: kafka_server_raftmetrics_fetch_records_rate
        expr: rate(kafka_server_raftmetrics_fetch_records_total[5m])
      - record: kafka_server_raftmetrics_commit_latency_avg
        expr: rate(kafka_server_raftmetrics_commit_latency_sum[5m]) / rate(kafka_server_raftmetrics_commit_latency_count[5m])
      # The last condition leaves out Java workers, which have these series already.
      - record: kafka_connect_coordinator_assigned_connectors
        expr: kafka_connect_worker_connector_count and on (instance) headwater_connect_tasks
      - record: kafka_connect_coordinator_assigned_tasks
        expr: kafka_connect_worker_task_count and on (instance) headwater_connect_tasks
