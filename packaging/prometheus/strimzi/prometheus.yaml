# Scrapes the pods of Headwater's Helm chart with the labels and spellings that Strimzi's example alerts and dashboards use.
# The release's name becomes the cluster's name. Outside Kubernetes, replace each job's `kubernetes_sd_configs`:
#
#   static_configs:
#     - targets: ["host-0:9404"]
#       labels: {namespace: kafka, strimzi_io_cluster: my-cluster, pod: host-0}
rule_files: [rules.yaml]

scrape_configs:
  - job_name: headwater
    kubernetes_sd_configs:
      - role: pod
        selectors: [{role: pod, label: "app.kubernetes.io/name=headwater,app.kubernetes.io/component=node"}]
    relabel_configs:
      - {source_labels: [__meta_kubernetes_pod_container_port_name], regex: "metrics|", action: keep}
      - &namespace {source_labels: [__meta_kubernetes_namespace], regex: (.+), target_label: namespace}
      - &pod {source_labels: [__meta_kubernetes_pod_name], regex: (.+), target_label: pod}
      - &cluster {source_labels: [__meta_kubernetes_pod_label_app_kubernetes_io_instance], regex: (.+), target_label: strimzi_io_cluster}
      - {source_labels: [strimzi_io_cluster], target_label: strimzi_io_name, replacement: "${1}-kafka"}
      - &pod_name {source_labels: [strimzi_io_name, pod], regex: '(.+);.*?(\d+)', target_label: kubernetes_pod_name, replacement: "${1}-${2}"}
      - {target_label: strimzi_io_kind, replacement: Kafka}
      - {target_label: container, replacement: kafka}
    metric_relabel_configs:
      - source_labels: [__name__]
        regex: kafka_server_raft_(?:(channel)_)?metrics_(.+)
        target_label: __name__
        replacement: kafka_server_raft${1}metrics_${2}

  - job_name: headwater-services
    kubernetes_sd_configs:
      - role: pod
        selectors: [{role: pod, label: "app.kubernetes.io/name=headwater,app.kubernetes.io/component=services"}]
    relabel_configs:
      - *namespace
      - *pod
      - *cluster
      - {source_labels: [strimzi_io_cluster], target_label: strimzi_io_name, replacement: "${1}-connect"}
      - *pod_name
      - {target_label: strimzi_io_kind, replacement: KafkaConnect}
