{{/* (list $into $prefix $settings): copies the settings. `--set config.a.b=1` nests them, so their names are joined. */}}
{{- define "mq.flatten" }}
  {{- range $key, $value := last . }}
    {{- $name := print (index $ 1) $key }}
    {{- if kindIs "map" $value }}
      {{- include "mq.flatten" (list (first $) (print $name ".") $value) }}
    {{- else if and (kindIs "float64" $value) (or (ge $value 9007199254740992.0) (le $value -9007199254740992.0)) }}
      {{- fail (printf "%s: Helm rounds a number of this size; put it in quotes, or use --set-string" $name) }}
    {{- else if not (kindIs "invalid" $value) }}
      {{- $_ := set (first $) $name $value }}
    {{- end }}
  {{- end }}
{{- end }}

{{/* The chart's settings, as YAML. `config` may replace them. */}}
{{- define "mq.defaultSettings" }}
http.api.enable: {{ .Values.console }}
http.api.allowed.hosts:
  - {{ include "mq.bootstrapHost" . }}
  - {{ include "mq.name" . }}.{{ .Release.Namespace }}.svc
  - {{ include "mq.name" . }}.{{ .Release.Namespace }}
  - {{ include "mq.name" . }}
{{- /* Without these, a topic that is created while the brokers still register would get fewer replicas. */}}
{{- if ge (include "mq.brokers" . | fromJson | len) 3 }}
default.replication.factor: 3
offsets.topic.replication.factor: 3
transaction.state.log.replication.factor: 3
{{- end }}
{{- with .Values.tieredStorage.url }}
remote.log.storage.url: {{ quote . }}
plugins.tiered-storage: {{ toJson $.Values.tieredStorage.settings }}
{{- end }}
{{- if .Values.security.enabled }}
listener.security.protocol.map: INSIDE:SASL_SSL{{ if ne .Values.outside.type "None" }},OUTSIDE:SASL_SSL{{ end }}
sasl.enabled.mechanisms: [SCRAM-SHA-512, SCRAM-SHA-256, PLAIN]
ssl.keystore.location: /etc/mq-security/server.crt
ssl.key.location: /etc/mq-security/server.key
ssl.truststore.location: /etc/mq-security/server-ca.crt
authorizer.class.name: StandardAuthorizer
super.users: User:{{ .Values.security.admin }}
bootstrap.admin.file: /etc/mq-security/first-admin
peer.tls: require
peer.ssl.keystore.location: /etc/mq-security/peer.crt
peer.ssl.key.location: /etc/mq-security/peer.key
peer.ssl.truststore.location: /etc/mq-security/peer-ca.crt
http.tls: true
http.metrics.login.required: true
{{- else }}
http.api.allow.insecure: {{ .Values.console }}
{{- end }}
{{- end }}

{{- define "mq.toml" }}
  {{- $settings := dict }}
  {{- include "mq.flatten" (list $settings "" (include "mq.defaultSettings" . | fromYaml)) }}
  {{- include "mq.flatten" (list $settings "" .Values.config) }}
  {{- range splitList " " "node.id roles data.dir log.dirs broker.rack shards controllers listeners advertised.listeners peer.listen peer.advertise http.listen" }}
    {{- if hasKey $settings . }}{{ fail (printf "config.%s: the chart sets this for each pod; remove it" .) }}{{ end }}
  {{- end }}
  {{- $voters := list }}
  {{- range until (int .Values.controllers.replicas) }}
    {{- $voters = append $voters (printf "%d@%s-%d.%s:9093" . (include "mq.name" $) . (include "mq.podDomain" $)) }}
  {{- end }}
  {{- range $name, $value := set $settings "controllers" $voters }}
{{ toJson $name }} = {{ toRawJson $value }}
  {{- end }}
{{- end }}

{{/* Not empty if the text of an mq.toml may hold a secret: by the name of a setting, or as the login or query of a URL. */}}
{{- define "mq.holdsSecret" }}
  {{- range splitList "\n" . }}
    {{- $isNamedSo := regexMatch `(?i)^"[^"]*(passw|passphrase|secret|token|credential|jaas|authorization|oauthbearer.config|key)` . }}
    {{- $isHarmless := regexMatch `^"[^"]*(\.(location|file|type|ms)" = |" = (""|true|false)$)` . }}
    {{- if or (and $isNamedSo (not $isHarmless)) (regexMatch `://([^/"]*@|[^"]*\?)` .) }}true{{ end }}
  {{- end }}
{{- end }}
