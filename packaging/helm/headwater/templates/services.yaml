{{- if .Values.services.enabled -}}
{{- $name := printf "%s-services" (include "headwater.name" .) -}}
{{- $component := list . "services" -}}
{{- $probe := dict "path" "/health" "port" "http" "scheme" (ternary "HTTPS" "HTTP" (ne .Values.tls.secretName "")) -}}
# The instances forward requests to each other, so they need DNS names that a certificate can contain. Their state is in topics.
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: {{ $name }}
  labels: {{- include "headwater.labels" $component | nindent 4 }}
spec:
  serviceName: {{ $name }}-pods
  replicas: {{ .Values.services.replicas }}
  podManagementPolicy: Parallel
  selector:
    matchLabels: {{- include "headwater.selector" $component | nindent 6 }}
  template:
    metadata:
      labels: {{- include "headwater.selector" $component | nindent 8 }}
    spec:
      {{- include "headwater.pod" . | nindent 6 }}
      affinity:
        podAntiAffinity:
          preferredDuringSchedulingIgnoredDuringExecution:
            - weight: 100
              podAffinityTerm:
                topologyKey: kubernetes.io/hostname
                labelSelector:
                  matchLabels: {{- include "headwater.selector" $component | nindent 20 }}
      containers:
        - name: services
          {{- include "headwater.container" . | nindent 10 }}
          command: [/etc/kafka/docker/cluster, services, --listen, "0.0.0.0:9021", --bootstrap-server, $(BOOTSTRAP_SERVERS)]
          env:
            {{- include "headwater.env" . | nindent 12 }}
            - name: HEADWATER_SERVICES_PROPERTIES
              value: |
                headwater.services.advertised.listener=$(POD_NAME).{{ $name }}-pods.{{ include "headwater.domain" . }}:9021
                headwater.services.dir=/tmp/services
                {{- if .Values.tls.secretName }}
                headwater.services.ssl.keystore.type=PEM
                headwater.services.ssl.keystore.location=/tmp/headwater/keystore.pem
                {{- end }}
                {{- if .Values.auth.secretName }}
                headwater.services.basic.mechanisms=PLAIN,SCRAM-SHA-512,SCRAM-SHA-256
                {{- $isSecured := eq (dig "headwater.security.profile" "secured" .Values.config) "secured" }}
                headwater.services.audit.enable={{ dig "headwater.audit.enable" $isSecured .Values.config }}
                {{- with index .Values.config "headwater.oauth.groups.claim.name" }}
                headwater.services.bearer.groups.claim.name={{ . }}
                {{- end }}
                {{- else }}
                headwater.services.allow.public=true
                {{- end }}
                {{- range $key, $value := .Values.services.config }}
                {{ $key }}={{ include "headwater.value" $value }}
                {{- end }}
            {{- range .Values.services.extraEnv }}
            - {{ toJson . }}
            {{- end }}
          ports:
            - {name: http, containerPort: 9021}
          readinessProbe:
            httpGet: {{ toJson $probe }}
            periodSeconds: 5
            timeoutSeconds: 5
          livenessProbe:
            tcpSocket: {port: http}
            failureThreshold: 6
          resources: {{ toJson .Values.services.resources }}
          volumeMounts:
            {{- include "headwater.mounts" . | nindent 12 }}
---
apiVersion: v1
kind: Service
metadata:
  name: {{ $name }}-pods
  labels: {{- include "headwater.labels" $component | nindent 4 }}
spec:
  clusterIP: None
  publishNotReadyAddresses: true
  selector: {{- include "headwater.selector" $component | nindent 4 }}
  ports:
    - {name: http, port: 9021, targetPort: http}
---
apiVersion: v1
kind: Service
metadata:
  name: {{ $name }}
  labels: {{- include "headwater.labels" $component | nindent 4 }}
spec:
  # A session of the console is in the memory of one instance.
  sessionAffinity: ClientIP
  selector: {{- include "headwater.selector" $component | nindent 4 }}
  ports:
    - {name: http, port: 9021, targetPort: http}
{{- if gt (int .Values.services.replicas) 1 }}
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: {{ $name }}
  labels: {{- include "headwater.labels" $component | nindent 4 }}
spec:
  maxUnavailable: 1
  selector:
    matchLabels: {{- include "headwater.selector" $component | nindent 6 }}
{{- end }}
{{- end }}
