# Strimzi's alerts for containers and volumes select the kubelet's series by the names of Strimzi's pods.
# Add these rules to the jobs that scrape the kubelet and cAdvisor. They rename the pod RELEASE-headwater-0 to RELEASE-kafka-0, and so on.
# If the release's name contains "headwater", the chart adds no suffix: replace `(.+)-headwater` with `(RELEASE)`.
metric_relabel_configs:
  - {source_labels: [pod, container], regex: '(.+)-headwater-\d+;node', target_label: container, replacement: kafka}
  - {source_labels: [pod], regex: '(.+)-headwater-(\d+)', target_label: pod, replacement: "${1}-kafka-${2}"}
  - {source_labels: [pod, container], regex: '(.+)-headwater-services-\d+;services', target_label: container, replacement: "${1}-connect"}
  - {source_labels: [pod], regex: '(.+)-headwater-services-(\d+)', target_label: pod, replacement: "${1}-connect-${2}"}
  - {source_labels: [persistentvolumeclaim], regex: 'data-(.+)-headwater-(\d+)', target_label: persistentvolumeclaim, replacement: "data-${1}-kafka-${2}"}
