# Scrapes Headwater with the job names, labels and spellings of confluentinc/jmx-monitoring-stacks. Replace the targets and `env`.
rule_files: [rules.yaml]

scrape_configs:
  - job_name: kafka-broker
    static_configs:
      - targets: ["127.0.0.1:9404"]
        labels: {env: dev}
    metric_relabel_configs: &node_spellings
      - source_labels: [__name__]
        regex: kafka_server_socket_server_metrics_(.+?)(_software)?
        target_label: __name__
        replacement: kafka_server_socketservermetrics_${1}
      - source_labels: [__name__]
        regex: (kafka_.+avgidle)_percent
        target_label: __name__
        replacement: ${1}percent
      - {action: labelmap, regex: clientId, replacement: clientid}
      - {action: labelmap, regex: clientSoftwareName, replacement: client_software_name}
      - {action: labelmap, regex: clientSoftwareVersion, replacement: client_software_version}
      - {action: labeldrop, regex: clientId|clientSoftwareName|clientSoftwareVersion}

  # The dashboard kafka-cluster-kraft.json expects the dedicated controllers here. For kafka-cluster.json, list them above.
  - job_name: kafka-controller
    static_configs:
      - targets: []
        labels: {env: dev}
    metric_relabel_configs: *node_spellings

  - job_name: kafka-connect
    static_configs:
      - targets: ["127.0.0.1:9021"]
        labels: {env: dev}
    metric_relabel_configs:
      - source_labels: [__name__]
        regex: kafka_connect_(worker(?:_rebalance)?)_(.+)
        target_label: __name__
        replacement: kafka_connect_connect_${1}_metrics_${2}
