image:
  # Build packaging/container/Dockerfile, and push the image to a registry that the cluster can read.
  repository: headwater
  # Default: the chart's appVersion.
  tag: ""
  pullPolicy: IfNotPresent
  pullSecrets: []

# The number of nodes. Every node is a broker, and its node id is the index of its pod.
replicas: 3
# How many of the first nodes are also voters of the controller quorum: 1, 3 or 5. Do not change it after the installation.
controllers: 3

# Settings as in a server.properties file, such as `log.retention.hours: 72`. A change restarts the nodes one at a time.
config: {}

storage:
  size: 100Gi
  # Default: the cluster's default storage class.
  className: ""
  # Enables tiered storage in s3://BUCKET/PREFIX. Put the AWS_* variables into `extraEnv`. Do not change it while a topic is tiered.
  tiered: ""

resources:
  # The page cache counts towards a memory limit, and a CPU limit adds latency, so there are no limits by default.
  requests: {cpu: "1", memory: 2Gi}

tls:
  # A secret with tls.crt, tls.key and ca.crt, as cert-manager writes it. With it, the Kafka listeners and the services use TLS.
  secretName: ""

auth:
  # A secret with the key `password`, for the super user `admin`, and `metrics-token`. With it, clients need SASL and ACLs, and the nodes have the secured profile. Requires TLS.
  secretName: ""

# A listener for clients outside Kubernetes, with one Service for each node.
external:
  enabled: false
  # NodePort or LoadBalancer.
  type: NodePort
  # The name that a node advertises; `{id}` is replaced by its node id. Default for NodePort: the IP address of the pod's Kubernetes node.
  host: ""
  # Node N is reached on this port plus N.
  firstPort: 30092
  # For each Service; `{id}` is replaced in the values.
  annotations: {}
  loadBalancerSourceRanges: []
  # Allows outside access without `auth`. Any client that reaches a port then has full access.
  allowPublic: false

# The console, Schema Registry, Kafka Connect and SQL, on port 9021.
services:
  enabled: true
  replicas: 2
  # Settings with their full names, such as `headwater.connect.allowed.variables: DB_*`.
  config: {}
  resources:
    requests: {cpu: 250m, memory: 512Mi}
  extraEnv: []

# A definition that a Job applies with `headwater apply`, once for each installation and upgrade.
apply:
  # The ConfigMaps with its YAML, schema and SQL files. The scripts run in this order.
  configMaps: []
  # A further ConfigMap, with .json and .properties files of connectors.
  connectorsConfigMap: ""
  # The secrets with the users' passwords. A user without secretKeyRef needs one with its name and the key `password`.
  secrets: []
  # Such as --prune. Kubernetes replaces $(NAME) by a variable of `extraEnv`.
  options: []
  extraEnv: []
  resources:
    requests: {cpu: 100m, memory: 128Mi}

# `required` never puts two nodes on one machine; `preferred` does so if there are too few machines.
antiAffinity: required
# How long a pod that is told to stop waits until its stop would break neither the quorum nor min.insync.replicas.
stopWaitSeconds: 60
clusterDomain: cluster.local

# For the pods of the nodes.
extraEnv: []
podAnnotations: {}
nodeSelector: {}
tolerations: []
priorityClassName: ""
