# Alert rules for Prometheus; docs/operate/metrics.md says how to use them.
groups:
  - name: headwater
    rules:
      - alert: HeadwaterDown
        expr: up{job="headwater"} == 0
        for: 1m
        labels: {severity: critical}
        annotations: {summary: "{{ $labels.instance }} does not answer"}
      - alert: HeadwaterOfflinePartitions
        expr: kafka_controller_kafkacontroller_offlinepartitionscount > 0
        for: 1m
        labels: {severity: critical}
        annotations: {summary: "{{ $value }} partitions have no leader"}
      - alert: HeadwaterNoActiveController
        expr: sum by (job) (kafka_controller_kafkacontroller_activecontrollercount) < 1
        for: 1m
        labels: {severity: critical}
        annotations: {summary: "the quorum has no active controller, so no leader can be elected"}
      - alert: HeadwaterUnderMinIsrPartitions
        expr: kafka_server_replicamanager_underminisrpartitioncount > 0
        for: 1m
        labels: {severity: critical}
        annotations: {summary: "{{ $value }} partitions on {{ $labels.instance }} refuse acks=all"}
      - alert: HeadwaterUnderReplicatedPartitions
        expr: kafka_server_replicamanager_underreplicatedpartitions > 0
        for: 10m
        labels: {severity: warning}
        annotations: {summary: "{{ $value }} partitions on {{ $labels.instance }} are under-replicated"}
      - alert: HeadwaterLogDirectoryOffline
        expr: kafka_log_logmanager_offlinelogdirectorycount > 0
        labels: {severity: critical}
        annotations: {summary: "{{ $value }} log directories of {{ $labels.instance }} are offline"}
      - alert: HeadwaterDiskFull
        expr: headwater_log_directory_available_bytes / headwater_log_directory_total_bytes < 0.1
        for: 5m
        labels: {severity: warning}
        annotations: {summary: "{{ $labels.directory }} on {{ $labels.instance }} is nearly full"}
      - alert: HeadwaterRetentionSuspended
        expr: headwater_ignored_retention_settings > 0
        labels: {severity: critical}
        annotations: {summary: "an invalid setting suspends retention or compaction on {{ $labels.instance }}; run headwater doctor"}
      - alert: HeadwaterLogDamaged
        expr: headwater_damaged_partitions > 0
        for: 5m
        labels: {severity: critical}
        annotations: {summary: "{{ $value }} partitions on {{ $labels.instance }} are damaged and not repaired"}
      - alert: HeadwaterCommittedRecordsTruncated
        expr: increase(headwater_log_directory_committed_truncations_total[1h]) > 0
        labels: {severity: critical}
        annotations: {summary: "a follower on {{ $labels.instance }} truncated committed records and set them aside"}
      - alert: HeadwaterRemoteRecordsUnreadable
        expr: headwater_tiered_problems{kind=~"read|gap|disabled"} > 0
        for: 5m
        labels: {severity: critical}
        annotations: {summary: "{{ $value }} replicas on {{ $labels.instance }} cannot serve their remote records ({{ $labels.kind }})"}
      - alert: HeadwaterTieredStorageFailing
        expr: headwater_tiered_problems{kind!~"read|gap|disabled"} > 0
        for: 15m
        labels: {severity: warning}
        annotations: {summary: "tiered storage fails for {{ $value }} replicas on {{ $labels.instance }} ({{ $labels.kind }})"}
      - alert: HeadwaterRemoteLogsUnknown
        expr: headwater_tiered_unknown_replicas > 0
        for: 15m
        labels: {severity: warning}
        annotations: {summary: "{{ $labels.instance }} has not read the remote log metadata of {{ $value }} replicas"}
      # Exclude topics that delay or disable their copies with remote.copy.lag.* or remote.log.copy.disable.
      - alert: HeadwaterRemoteCopyLag
        expr: kafka_server_brokertopicmetrics_remotecopylagsegments{topic!=""} > 10
        for: 1h
        labels: {severity: warning}
        annotations: {summary: "{{ $value }} segments of {{ $labels.topic }} on {{ $labels.instance }} are not in remote storage yet"}
      - alert: HeadwaterConsumerGroupBehind
        expr: max by (consumergroup, topic) (kafka_consumergroup_lag_seconds) > 300
        for: 5m
        labels: {severity: warning}
        annotations: {summary: "{{ $labels.consumergroup }} is {{ $value | humanizeDuration }} behind in {{ $labels.topic }}"}
      - alert: HeadwaterConsumerLagUnknown
        expr: headwater_consumergroup_lag_unknown{unit="records"} > 0
        for: 15m
        labels: {severity: warning}
        annotations: {summary: "{{ $labels.instance }} cannot report the lag of {{ $value }} committed offsets"}
  - name: headwater-services
    rules:
      - alert: HeadwaterServicesDown
        expr: up{job="headwater-services"} == 0
        for: 1m
        labels: {severity: critical}
        annotations: {summary: "the services at {{ $labels.instance }} do not respond"}
      - alert: HeadwaterServiceTaskFailed
        expr: headwater_services_task_failed > 0
        labels: {severity: critical}
        annotations: {summary: "task {{ $labels.task }} on {{ $labels.instance }} has failed and is not restarted"}
      - alert: HeadwaterServiceErrors
        expr: >-
          (sum by (instance, service) (rate(headwater_services_requests_total{status=~"5.."}[5m]))
            or 0 * sum by (instance, service) (headwater_services_requests_total))
          / sum by (instance, service) (rate(headwater_services_requests_total[5m])) > 0.05
        for: 10m
        labels: {severity: warning}
        annotations: {summary: "{{ $value | humanizePercentage }} of the requests to {{ $labels.service }} on {{ $labels.instance }} fail"}
      # The problems that `headwater status` and the console show. Their subjects need DESCRIBE on the cluster.
      - alert: HeadwaterServiceFailed
        expr: max without (instance) (headwater_services_problems{kind="service-failed"}) > 0
        for: 5m
        labels: {severity: critical}
        annotations: {summary: '{{ or $labels.subject "a service" }} has failed'}
      - alert: HeadwaterConnectTaskFailed
        expr: max without (instance) (headwater_services_problems{kind="connector-failed"}) > 0
        for: 1m
        labels: {severity: critical}
        annotations: {summary: '{{ or $labels.subject "a connector" }} has failed'}
      - alert: HeadwaterConnectorInterrupted
        expr: max without (instance) (headwater_services_problems{kind=~"connector-retrying|connector-unassigned"}) > 0
        for: 10m
        labels: {severity: warning}
        annotations: {summary: '{{ or $labels.subject "a connector" }} waits for its external system or for a worker'}
      - alert: HeadwaterSourceStopped
        expr: max without (instance) (headwater_services_problems{kind="source-stopped"}) > 0
        for: 15m
        labels: {severity: warning}
        annotations: {summary: '{{ or $labels.subject "a source" }} has stopped, so its tables and views are out of date'}
      - alert: HeadwaterConnectorGap
        expr: max without (instance) (headwater_services_problems{kind="connector-gap"}) > 0
        labels: {severity: warning}
        annotations: {summary: '{{ or $labels.subject "a connector" }} has a gap: its topic or destination may differ from its source'}
      - alert: HeadwaterConnectorRetainsLog
        expr: max without (instance) (headwater_connect_retained_log_bytes * (delta(headwater_connect_retained_log_bytes[15m]) > bool 0)) > 2^30
        for: 15m
        labels: {severity: warning}
        annotations: {summary: 'The database of {{ $labels.connector }} retains over 1 GiB of log for it, and the amount grows'}
      - alert: HeadwaterConnectorSkipsRecords
        expr: max without (instance) (headwater_services_problems{kind="connector-skips-records"}) > 0
        labels: {severity: warning}
        annotations: {summary: '{{ or $labels.subject "a connector" }} has skipped records'}
      - alert: HeadwaterQueryFailed
        expr: max without (instance) (headwater_services_problems{kind=~"query-failed|query-denied"}) > 0
        for: 5m
        labels: {severity: critical}
        annotations: {summary: '{{ or $labels.subject "a query" }} has failed, or is paused by a DENY'}
      - alert: HeadwaterQuerySkipsRecords
        expr: max without (instance) (headwater_services_problems{kind="query-skips-records"}) > 0
        labels: {severity: warning}
        annotations: {summary: '{{ or $labels.subject "a query" }} has skipped records; the processing log has the reasons'}
      - alert: HeadwaterQueryInexact
        expr: max without (instance) (headwater_services_problems{kind="query-inexact"}) > 0
        labels: {severity: warning}
        annotations: {summary: '{{ or $labels.subject "a query" }} may have wrong results; SHOW QUERIES has the remedy'}
      - alert: HeadwaterQueryWaiting
        expr: max without (instance) (headwater_services_problems{kind="query-waiting"}) > 0
        for: 15m
        labels: {severity: warning}
        annotations: {summary: '{{ or $labels.subject "a query" }} waits for a paused or failed query'}
      - alert: HeadwaterQueryOwnerRemoved
        expr: max without (instance) (headwater_services_problems{kind="query-owner-removed"}) > 0
        for: 15m
        labels: {severity: warning}
        annotations: {summary: 'the owner of {{ or $labels.subject "a query" }} was removed or has lost an ACL'}
      - alert: HeadwaterConnectorOwnerLostAccess
        expr: max without (instance) (headwater_services_problems{kind=~"connector-denied|connector-owner-removed"}) > 0
        for: 5m
        labels: {severity: warning}
        annotations: {summary: 'the owner of {{ or $labels.subject "a source or sink" }} is denied, was removed or has lost an ACL'}
      - alert: HeadwaterTopicDamaged
        expr: max without (instance) (headwater_services_problems{kind="topic-damaged"}) > 0
        for: 5m
        labels: {severity: warning}
        annotations: {summary: 'another tool has changed the topic of {{ or $labels.subject "a view or source" }}; headwater doctor has the repair'}
      - alert: HeadwaterGroupStalled
        expr: max without (instance) (headwater_services_problems{kind=~"group-stuck|group-behind"}) > 0
        for: 5m
        labels: {severity: warning}
        annotations: {summary: '{{ or $labels.subject "a group" }} is stuck or falls behind'}
      - alert: HeadwaterDeadLettersWaiting
        expr: max without (instance) (headwater_services_problems{kind="dead-letters"}) > 0
        for: 15m
        labels: {severity: warning}
        annotations: {summary: '{{ or $labels.subject "a topic" }} has waiting dead letters'}
      - alert: HeadwaterRestQuotedDecimals
        expr: increase(headwater_rest_ambiguous_decimals_total[15m]) > 0
        labels: {severity: warning}
        annotations: {summary: 'a REST client sends Avro decimals in quotes, which are stored as other numbers'}
      - alert: HeadwaterQueryProcessingErrors
        expr: increase(headwater_sql_processing_errors_total[10m]) > 0
        labels: {severity: warning}
        annotations: {summary: "queries on {{ $labels.instance }} could not process some records; the processing log has them"}
      - alert: HeadwaterServiceStateUnknown
        expr: headwater_services_state_unknown > 0
        for: 10m
        labels: {severity: warning}
        annotations: {summary: "{{ $labels.service }} on {{ $labels.instance }} does not report its state"}
