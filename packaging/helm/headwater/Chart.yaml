apiVersion: v2
name: headwater
description: A Headwater cluster with its console, Schema Registry, Kafka Connect and SQL
type: application
version: 0.6.0
appVersion: 0.6.0
# The node id comes from the label apps.kubernetes.io/pod-index.
kubeVersion: ">=1.28.0-0"
