{{/* The nodes' settings that follow from the values, as YAML. `config` cannot override them. */}}
{{- define "headwater.fixedSettings" -}}
{{- $protocol := include "headwater.protocol" . -}}
controller.quorum.bootstrap.servers: {{ include "headwater.addresses" (list . 9093) }}
listeners: CLIENT://:9092{{ if .Values.external.enabled }},EXTERNAL://:9094{{ end }}
advertised.listeners: CLIENT://$(HEADWATER_HOST):9092
listener.security.protocol.map: CLIENT:{{ $protocol }},EXTERNAL:{{ $protocol }},CONTROLLER:{{ $protocol }}
inter.broker.listener.name: CLIENT
# A subdirectory, because the root of a volume can contain lost+found.
log.dirs: /var/lib/kafka/data/log
headwater.metrics.listener: 0.0.0.0:9404
{{- if .Values.tls.secretName }}
ssl.keystore.type: PEM
ssl.keystore.location: /tmp/headwater/keystore.pem
ssl.truststore.type: PEM
ssl.truststore.location: /etc/kafka/secrets/ca.crt
{{- end }}
{{- if .Values.auth.secretName }}
sasl.mechanism.inter.broker.protocol: PLAIN
sasl.mechanism.controller.protocol: PLAIN
listener.name.controller.sasl.enabled.mechanisms: PLAIN
{{- range ternary (list "client" "controller" "external") (list "client" "controller") .Values.external.enabled }}
listener.name.{{ . }}.plain.sasl.jaas.config: '{{ include "headwater.jaas" $ }} user_admin="$(HEADWATER_PASSWORD)";'
{{- end }}
authorizer.class.name: org.apache.kafka.metadata.authorizer.StandardAuthorizer
super.users: {{ list "User:admin" (include "headwater.value" (index .Values.config "super.users" | default "")) | compact | join ";" | quote }}
headwater.metrics.token: $(HEADWATER_METRICS_TOKEN)
{{- end }}
{{- end -}}

{{/* Defaults that `config` can override. They depend on `controllers`, the smallest size of the cluster, so a scale-up does not change them. */}}
{{- define "headwater.defaultSettings" -}}
{{- $factor := min 3 (int .Values.controllers) -}}
{{- range list "default" "offsets.topic" "transaction.state.log" "share.coordinator.state.topic" }}
{{ . }}.replication.factor: {{ $factor }}
{{- end }}
{{- range list "min.insync.replicas" "transaction.state.log.min.isr" "share.coordinator.state.topic.min.isr" }}
{{ . }}: {{ min 2 $factor }}
{{- end }}
leader.imbalance.check.interval.seconds: 5
headwater.failover.timeout.ms: 2000
# A sink that has moved from a lost node starts without waiting for further members.
group.initial.rebalance.delay.ms: 0
# These minimums let SQL queries use a short session timeout. Other groups keep the default.
group.streams.min.session.timeout.ms: 6000
group.streams.min.heartbeat.interval.ms: 1000
{{- if .Values.tls.secretName }}
# A scale-up can add names to the certificate.
ssl.allow.san.changes: true
{{- end }}
{{- if .Values.auth.secretName }}
sasl.enabled.mechanisms: PLAIN,SCRAM-SHA-256,SCRAM-SHA-512
headwater.security.profile: secured
# The nodes protect the services' state, so they need the names that `services.config` gives it.
{{- range $key, $value := .Values.services.config }}
{{- if regexMatch `^headwater\.(registry\.(kafkastore\.topic|schema\.registry\.group\.id)|connect\.(java\.worker\.)?((config|status|offset)\.storage\.topic|group\.id)|sql\.(service\.id|logging\.processing\.topic\.name))$` $key }}
{{ $key }}: {{ include "headwater.value" $value | quote }}
{{- end }}
{{- end }}
{{- end }}
{{- end -}}

{{/* All settings as the image's KAFKA_… variables. */}}
{{- define "headwater.settingsEnv" -}}
{{- $fixed := include "headwater.fixedSettings" . | fromYaml -}}
{{- $settings := include "headwater.defaultSettings" . | fromYaml -}}
{{- $perNode := list "node.id" "broker.id" "process.roles" "controller.listener.names" "controller.quorum.voters" "controller.quorum.auto.join.enable" -}}
{{- range $key, $value := .Values.config -}}
  {{- if and (ne $key "super.users") (or (hasKey $fixed $key) (has $key $perNode)) -}}
    {{- fail (printf "config: the chart sets %s" $key) -}}
  {{- end -}}
  {{- $_ := set $settings $key (include "headwater.value" $value) -}}
{{- end -}}
{{- range $key, $value := mergeOverwrite $settings $fixed }}
- name: KAFKA_{{ $key | replace "_" "__" | replace "-" "___" | replace "." "_" | upper }}
  value: {{ toString $value | quote }}
{{- end }}
{{- end -}}

{{- define "headwater.validate" -}}
{{- $external := .Values.external -}}
{{- if lt (int .Values.replicas) (int .Values.controllers) -}}
  {{- fail "replicas must be at least controllers; a single node needs controllers=1" -}}
{{- end -}}
{{- if and .Values.auth.secretName (not .Values.tls.secretName) -}}
  {{- fail "auth.secretName requires tls.secretName: the password would cross the network unencrypted" -}}
{{- end -}}
{{- if and $external.enabled (not .Values.auth.secretName) (not $external.allowPublic) -}}
  {{- fail "external.enabled requires auth.secretName, or external.allowPublic=true" -}}
{{- end -}}
{{- if and $external.enabled (not $external.host) (or .Values.tls.secretName (eq $external.type "LoadBalancer")) -}}
  {{- fail "external.host is required with TLS and with LoadBalancer, such as kafka-{id}.example.com" -}}
{{- end -}}
{{- if and $external.enabled (eq $external.type "LoadBalancer") (not (contains "{id}" $external.host)) -}}
  {{- fail "external.host must contain {id} with LoadBalancer, because each node has its own address" -}}
{{- end -}}
{{- end -}}
