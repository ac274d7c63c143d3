{{- /* `helm upgrade --reuse-values` from an earlier chart has no values for `apply`. */ -}}
{{- if or (.Values.apply).configMaps (.Values.apply).connectorsConfigMap -}}
{{- $name := include "headwater.name" . -}}
{{- $component := list . "apply" -}}
# A hook runs once for each installation and upgrade. A restarted pod or a rollback applies nothing, because old files could restore revoked rights.
apiVersion: batch/v1
kind: Job
metadata:
  name: {{ $name }}-apply
  labels: {{- include "headwater.labels" $component | nindent 4 }}
  annotations:
    helm.sh/hook: post-install,post-upgrade
    # The Job stays until the next release, so that its plan can be read.
    helm.sh/hook-delete-policy: before-hook-creation
spec:
  # A run can be repeated, for example after a node that it used has restarted.
  backoffLimit: 2
  template:
    metadata:
      labels: {{- include "headwater.selector" $component | nindent 8 }}
    spec:
      restartPolicy: Never
      {{- include "headwater.pod" . | nindent 6 }}
        {{- range $index, $configMap := .Values.apply.configMaps }}
        - {name: definition-{{ $index }}, configMap: {name: {{ quote $configMap }}}}
        {{- end }}
        {{- with .Values.apply.connectorsConfigMap }}
        - {name: connectors, configMap: {name: {{ quote . }}}}
        {{- end }}
        {{- range $index, $secret := .Values.apply.secrets }}
        - {name: secret-{{ $index }}, secret: {secretName: {{ quote $secret }}, defaultMode: 288}}
        {{- end }}
      containers:
        - name: apply
          {{- include "headwater.container" . | nindent 10 }}
          command:
            - /etc/kafka/docker/cluster
            - apply
            - /etc/headwater/definition
            - --bootstrap-server=$(BOOTSTRAP_SERVERS)
            - --wait-for-brokers={{ .Values.replicas }}
            # The root file system is read-only, so no password is generated and then lost with the pod.
            - --secrets=/etc/headwater/secrets
            {{- if .Values.services.enabled }}
            - --services-url={{ ternary "https" "http" (ne .Values.tls.secretName "") }}://{{ $name }}-services-0.{{ $name }}-services-pods.{{ include "headwater.domain" . }}:9021
            {{- end }}
            {{- range .Values.apply.options }}
            - {{ quote . }}
            {{- end }}
          env:
            {{- include "headwater.env" . | nindent 12 }}
            {{- range .Values.apply.extraEnv }}
            - {{ toJson . }}
            {{- end }}
          resources: {{ toJson (.Values.apply.resources | default dict) }}
          volumeMounts:
            {{- include "headwater.mounts" . | nindent 12 }}
            {{- range $index, $configMap := .Values.apply.configMaps }}
            - {name: definition-{{ $index }}, mountPath: {{ printf "/etc/headwater/definition/%02d-%s" $index $configMap | quote }}, readOnly: true}
            {{- end }}
            {{- if .Values.apply.connectorsConfigMap }}
            - {name: connectors, mountPath: /etc/headwater/definition/connectors, readOnly: true}
            {{- end }}
            {{- range $index, $secret := .Values.apply.secrets }}
            - {name: secret-{{ $index }}, mountPath: {{ printf "/etc/headwater/secrets/%s" $secret | quote }}, readOnly: true}
            {{- end }}
{{- end }}
