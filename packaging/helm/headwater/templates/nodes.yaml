{{- include "headwater.validate" . -}}
{{- $name := include "headwater.name" . -}}
{{- $component := list . "node" -}}
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: {{ $name }}
  labels: {{- include "headwater.labels" $component | nindent 4 }}
spec:
  serviceName: {{ $name }}-nodes
  replicas: {{ .Values.replicas }}
  # No node becomes ready without a majority of the voters, so they must start together. Updates still replace one pod at a time.
  podManagementPolicy: Parallel
  # Time for leadership to return to a restarted node before the next one stops.
  minReadySeconds: 5
  selector:
    matchLabels: {{- include "headwater.selector" $component | nindent 6 }}
  template:
    metadata:
      labels: {{- include "headwater.selector" $component | nindent 8 }}
      annotations: {{ toJson .Values.podAnnotations }}
    spec:
      {{- include "headwater.pod" . | nindent 6 }}
      terminationGracePeriodSeconds: {{ add .Values.stopWaitSeconds 120 }}
      nodeSelector: {{ toJson .Values.nodeSelector }}
      tolerations: {{ toJson .Values.tolerations }}
      {{- with .Values.priorityClassName }}
      priorityClassName: {{ quote . }}
      {{- end }}
      {{- $selector := dict "matchLabels" (include "headwater.selector" $component | fromYaml) }}
      {{- $machine := dict "topologyKey" "kubernetes.io/hostname" "labelSelector" $selector }}
      affinity:
        podAntiAffinity:
          {{- if eq .Values.antiAffinity "required" }}
          requiredDuringSchedulingIgnoredDuringExecution: [{{ toJson $machine }}]
          {{- else }}
          preferredDuringSchedulingIgnoredDuringExecution: [{weight: 100, podAffinityTerm: {{ toJson $machine }}}]
          {{- end }}
      topologySpreadConstraints:
        - {maxSkew: 1, topologyKey: topology.kubernetes.io/zone, whenUnsatisfiable: ScheduleAnyway, labelSelector: {{ toJson $selector }}}
      containers:
        - name: node
          {{- include "headwater.container" . | nindent 10 }}
          {{- if .Values.external.enabled }}
          command:
            - bash
            - -c
            - |
              export KAFKA_ADVERTISED_LISTENERS+=",EXTERNAL://$EXTERNAL_HOST:$$(({{ int .Values.external.firstPort }} + KAFKA_NODE_ID))"
              exec /etc/kafka/docker/cluster node
          {{- else }}
          command: [/etc/kafka/docker/cluster, node]
          {{- end }}
          env:
            {{- include "headwater.env" . | nindent 12 }}
            - name: KAFKA_NODE_ID
              valueFrom: {fieldRef: {fieldPath: "metadata.labels['apps.kubernetes.io/pod-index']"}}
            - name: HEADWATER_HOST
              value: $(POD_NAME).{{ $name }}-nodes.{{ include "headwater.domain" . }}
            {{- if .Values.external.enabled }}
            - name: EXTERNAL_HOST
              {{- if .Values.external.host }}
              value: {{ .Values.external.host | replace "{id}" "$(KAFKA_NODE_ID)" | quote }}
              {{- else }}
              valueFrom: {fieldRef: {fieldPath: status.hostIP}}
              {{- end }}
            {{- end }}
            {{- with .Values.auth.secretName }}
            - name: HEADWATER_METRICS_TOKEN
              valueFrom: {secretKeyRef: {name: {{ quote . }}, key: metrics-token}}
            {{- end }}
            {{- with .Values.storage.tiered }}
            - name: HEADWATER_TIERED_STORAGE
              value: {{ quote . }}
            {{- end }}
            {{- include "headwater.settingsEnv" . | trim | nindent 12 }}
            {{- range .Values.extraEnv }}
            - {{ toJson . }}
            {{- end }}
          ports:
            - {name: kafka, containerPort: 9092}
            - {name: controller, containerPort: 9093}
            {{- if .Values.external.enabled }}
            - {name: external, containerPort: 9094}
            {{- end }}
            - {name: metrics, containerPort: 9404}
          # A pod with an empty volume has no endpoint until it has found its cluster. Log recovery counts as live, however long it takes.
          startupProbe:
            httpGet: {path: /health/live, port: metrics}
            periodSeconds: 2
            failureThreshold: 300
          livenessProbe:
            httpGet: {path: /health/live, port: metrics}
            periodSeconds: 10
            timeoutSeconds: 5
            failureThreshold: 6
          # Ready means caught up, so a rolling update and the disruption budget wait until the next node can stop.
          readinessProbe:
            httpGet: {path: /health/in-sync, port: metrics}
            periodSeconds: 5
            timeoutSeconds: 5
            failureThreshold: 2
          {{- if and .Values.stopWaitSeconds (gt (int .Values.controllers) 1) }}
          # An update ignores the disruption budget, and the state of pods that it has not reached yet.
          lifecycle:
            preStop:
              exec:
                command:
                  - bash
                  - -c
                  - headwater cluster can-stop "$KAFKA_NODE_ID" --wait {{ int .Values.stopWaitSeconds }} --command-config /tmp/headwater/client.properties
          {{- end }}
          resources: {{ toJson .Values.resources }}
          volumeMounts:
            - {name: data, mountPath: /var/lib/kafka/data}
            {{- include "headwater.mounts" . | nindent 12 }}
  volumeClaimTemplates:
    - metadata:
        name: data
      spec:
        accessModes: [ReadWriteOnce]
        {{- with .Values.storage.className }}
        storageClassName: {{ quote . }}
        {{- end }}
        resources:
          requests: {storage: {{ quote .Values.storage.size }}}
{{- if gt (int .Values.replicas) 1 }}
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
