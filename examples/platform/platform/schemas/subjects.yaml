apiVersion: headwater/v1
kind: Subject
metadata:
  name: orders-value
spec:
  compatibility: BACKWARD_TRANSITIVE
  schemaFile: order.avsc
