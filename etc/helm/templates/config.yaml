{{- $toml := include "mq.toml" . | trim }}
{{- $isSecret := include "mq.holdsSecret" $toml }}
{{- if $isSecret }}
apiVersion: v1
kind: Secret
metadata:
  name: {{ include "mq.name" . }}-settings
  labels: {{- include "mq.labels" . | nindent 4 }}
data:
  mq.toml: {{ b64enc $toml }}
---
{{- end }}
apiVersion: v1
kind: ConfigMap
metadata:
  name: {{ include "mq.name" . }}
  labels: {{- include "mq.labels" . | nindent 4 }}
data:
  {{- if not $isSecret }}
  mq.toml: | {{- $toml | nindent 4 }}
  {{- end }}
  # For commands that run in the pods.
  profiles.toml: |
    [cluster]
    {{- /* The pod is for the time when no broker is ready. */}}
    {{- $pod := include "mq.brokers" . | fromJson | values | sortAlpha | first }}
    brokers = "{{ include "mq.bootstrapHost" . }}:9092,{{ $pod }}.{{ include "mq.podDomain" . }}:9092"
    {{- if .Values.security.enabled }}
    [cluster.properties]
    "security.protocol" = "SASL_SSL"
    "sasl.mechanism" = "SCRAM-SHA-512"
    "ssl.ca.location" = "/etc/mq-security/server-ca.crt"
    {{- end }}
