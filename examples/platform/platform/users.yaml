apiVersion: kafka.strimzi.io/v1
kind: KafkaUser
metadata:
  name: billing
spec:
  authentication:
    type: scram-sha-512
  authorization:
    type: simple
    acls:
      - resource: {type: topic, name: orders}
        operations: [Describe, Read]
      - resource: {type: group, name: billing-, patternType: prefix}
        operations: [Read]
  quotas:
    consumerByteRate: 10485760
---
apiVersion: headwater/v1
kind: Group
metadata:
  name: billing-invoices
spec:
  config:
    share.delivery.count.limit: 3
