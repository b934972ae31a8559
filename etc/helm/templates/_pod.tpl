{{/* What all pods have. It ends within the list `volumes`. */}}
{{- define "mq.podBasics" -}}
automountServiceAccountToken: false
enableServiceLinks: false
imagePullSecrets: {{ toJson .Values.imagePullSecrets }}
securityContext:
  runAsNonRoot: true
  {{- $user := .Values.podUser | default "auto" }}
  {{- if eq (toString $user) "auto" }}
    {{- $user = .Capabilities.APIVersions.Has "security.openshift.io/v1" | ternary "assigned" 9092 }}
    {{- /* A running cluster keeps its user, who owns the files. */}}
    {{- with lookup "apps/v1" "StatefulSet" .Release.Namespace (include "mq.name" .) }}
      {{- $user = dig "spec" "template" "spec" "securityContext" "runAsUser" "assigned" . }}
    {{- end }}
  {{- end }}
  {{- if ne (toString $user) "assigned" }}
  runAsUser: {{ int $user }}
  runAsGroup: {{ int $user }}
  fsGroup: {{ int $user }}
  {{- end }}
  fsGroupChangePolicy: OnRootMismatch
  seccompProfile: {type: RuntimeDefault}
volumes:
  {{- /* One of the two has mq.toml. A pod mounts both, so that it can restart after an upgrade has moved the file. */}}
  - name: config
    projected:
      sources:
        - configMap: {name: {{ include "mq.name" . }}}
        - secret: {name: {{ include "mq.name" . }}-settings, optional: true}
  - {name: tmp, emptyDir: {}}
  {{- if .Values.security.enabled }}
  - name: security
    projected:
      defaultMode: 0440
      sources:
        - secret:
            name: {{ include "mq.securitySecret" . }}
            items: [{key: first-admin, path: first-admin}]
        {{- range $kind, $authority := dict "server" "ca.pem" "peer" "peer-ca.pem" }}
        {{- $own := include "mq.tlsSecret" (list $ $kind) }}
        {{- $pem := print $kind ".pem" }}
        - secret:
            name: {{ $own | default (include "mq.securitySecret" $) }}
            items:
              - {key: {{ empty $own | ternary $pem "tls.crt" }}, path: {{ $kind }}.crt}
              - {key: {{ empty $own | ternary $pem "tls.key" }}, path: {{ $kind }}.key}
              - {key: {{ empty $own | ternary $authority "ca.crt" }}, path: {{ $kind }}-ca.crt}
        {{- end }}
  {{- end }}
{{- end }}

{{/* What the pods of hooks have. They run on the controllers' hosts, because others may be tainted or unable to run the image. */}}
{{- define "mq.commandPod" -}}
restartPolicy: Never
nodeSelector: {{ toJson .Values.controllers.nodeSelector }}
tolerations: {{ toJson .Values.controllers.tolerations }}
{{ include "mq.podBasics" . }}
{{- end }}

{{/* What all containers have. It ends within the list `volumeMounts`. */}}
{{- define "mq.containerBasics" -}}
image: {{ required "image is not set; build one from etc/Containerfile, and pass --set image=NAME:TAG" .Values.image | quote }}
imagePullPolicy: {{ .Values.imagePullPolicy }}
terminationMessagePolicy: FallbackToLogsOnError
securityContext:
  allowPrivilegeEscalation: false
  readOnlyRootFilesystem: true
  capabilities: {drop: [ALL]}
volumeMounts:
  - {name: config, mountPath: /etc/mq, readOnly: true}
  - {name: tmp, mountPath: /tmp}
  {{- if .Values.security.enabled }}
  - {name: security, mountPath: /etc/mq-security, readOnly: true}
  {{- end }}
{{- end }}

{{/* With these variables, mq's commands log in as the first admin. */}}
{{- define "mq.clientEnv" -}}
- {name: POD_NAME, valueFrom: {fieldRef: {fieldPath: metadata.name}}}
- {name: XDG_CONFIG_HOME, value: /etc}
- {name: MQ_PROFILE, value: cluster}
{{- if .Values.security.enabled }}
- {name: MQ_LOGIN_FILE, value: /etc/mq-security/first-admin}
{{- end }}
{{- end }}

{{/* (list $ NAME WORDS): a container that runs one command. */}}
{{- define "mq.command" -}}
- name: {{ index . 1 }}
  args: {{ splitList " " (last .) | toJson }}
  resources: {{ (first .).Values.hookResources | default dict | toJson }}
  {{- include "mq.containerBasics" (first .) | nindent 2 }}
  env:
    {{- include "mq.clientEnv" (first .) | nindent 4 }}
    - {name: POD_UID, valueFrom: {fieldRef: {fieldPath: metadata.uid}}}
{{- end }}

{{/* (list $ $set): HOST:PORT of a pod for outside clients. A pod cannot add numbers, so its id is the last digits of its node port. */}}
{{- define "mq.outsideAddress" }}
  {{- $outside := (first .).Values.outside }}
  {{- $host := replace "{id}" "$(NODE_ID)" $outside.host }}
  {{- if eq $outside.type "NodePort" }}
    {{- $host | default "$(HOST_IP)" }}:{{ div $outside.nodePortBase (empty (last .).firstId | ternary 10 1000) }}$(NODE_ID)
  {{- else if contains "{id}" $outside.host }}
    {{- $host }}:{{ $outside.port }}
  {{- else }}
    {{- fail "outside.host must contain {id}, as in mq-{id}.example.org, because each broker needs a name of its own" }}
  {{- end }}
{{- end }}

{{/* (list $ $set): the pod template of a StatefulSet. */}}
{{- define "mq.nodePod" }}
{{- $set := last . }}
{{- with $root := first . }}
{{- $declared := contains "broker" $set.roles | ternary (include "mq.declared" .) "" }}
{{- $annotations := dict "mq/config" (include "mq.toml" . | sha256sum) }}
{{- if $declared }}{{ $_ := set $annotations "mq/declared" $declared }}{{ end }}
{{- $isOnlyController := and (contains "controller" $set.roles) (eq (int $set.replicas) 1) }}
{{- $scheme := ternary "HTTPS" "HTTP" .Values.security.enabled -}}
metadata:
  labels:
    {{- include "mq.nodeLabels" . | nindent 4 }}
    mq/set: {{ $set.name }}
    mq/voters: {{ int .Values.controllers.replicas | quote }}
    mq/broker: {{ contains "broker" $set.roles | quote }}
  annotations: {{ merge $annotations .Values.podAnnotations | toJson }}
spec:
  {{- include "mq.podBasics" . | nindent 2 }}
    {{- if $declared }}{{ include "mq.declaredVolume" . | nindent 4 }}{{ end }}
    {{- range $i, $plugin := .Values.plugins }}
    - {{ merge (dict "name" (print "plugin-" $i)) $plugin.volume | toJson }}
    {{- end }}
    {{- range .Values.volumes }}
    - {{ toJson . }}
    {{- end }}
  terminationGracePeriodSeconds: 45
  serviceAccountName: {{ .Values.serviceAccountName | default "default" | quote }}
  priorityClassName: {{ quote .Values.priorityClassName }}
  nodeSelector: {{ merge (empty $set.zone | ternary dict (dict "topology.kubernetes.io/zone" $set.zone)) $set.nodeSelector | toJson }}
  tolerations: {{ toJson $set.tolerations }}
  {{- if .Values.onePodPerHost }}
  affinity:
    podAntiAffinity:
      requiredDuringSchedulingIgnoredDuringExecution:
        - topologyKey: kubernetes.io/hostname
          labelSelector:
            matchLabels: {{- include "mq.nodeLabels" . | nindent 14 }}
  {{- end }}
  topologySpreadConstraints:
    - topologyKey: topology.kubernetes.io/zone
      maxSkew: 1
      whenUnsatisfiable: ScheduleAnyway
      labelSelector: {matchLabels: {mq/set: {{ $set.name }}}}
  containers:
    - name: mq
      args:
        - serve
        - --config=/etc/mq/mq.toml
        - --data-dir=/var/lib/mq
        {{- with $set.storage.disks }}
        {{- if not (contains "broker" $set.roles) }}{{ fail "controllers.storage.disks needs controllers.broker" }}{{ end }}
        - --set=log.dirs={{ range $i, $_ := . }}{{ if $i }},{{ end }}/mnt/mq/disk-{{ $i }}{{ end }}
        {{- end }}
        - --node-id=$(NODE_ID)
        - --roles={{ $set.roles }}
        - --set=shards=$(CPUS)
        - --set=broker.rack={{ $set.zone | default "$(ZONE)" }}
        - --listen=INSIDE=0.0.0.0:9092
        - --advertise=INSIDE=$(POD_NAME).{{ include "mq.podDomain" . }}:9092
        {{- if ne .Values.outside.type "None" }}
        - --listen=OUTSIDE=0.0.0.0:9094
        - --advertise=OUTSIDE={{ include "mq.outsideAddress" (list . $set) }}
        {{- end }}
        - --peer-listen=0.0.0.0:9093
        - --set=peer.advertise=$(POD_NAME).{{ include "mq.podDomain" . }}:9093
        - --http-listen=0.0.0.0:9644
        {{- if $declared }}
        - --set=apply.files=/etc/mq-declared/cluster.toml
        {{- end }}
        {{- if and .Values.security.enabled (eq $set.roles "controller") }}
        - --set=http.ssl.client.auth=requested
        {{- end }}
      {{- include "mq.containerBasics" . | nindent 6 }}
        - {name: data, mountPath: /var/lib/mq}
        {{- range $i, $_ := $set.storage.disks }}
        - {name: disk-{{ $i }}, mountPath: /mnt/mq/disk-{{ $i }}}
        {{- end }}
        {{- if $declared }}
        - {name: declared, mountPath: /etc/mq-declared, readOnly: true}
        {{- end }}
        {{- range $i, $plugin := .Values.plugins }}
        - {name: plugin-{{ $i }}, subPath: {{ $plugin.file }}, mountPath: /usr/lib/mq/plugins/{{ base $plugin.file }}, readOnly: true}
        {{- end }}
        {{- range .Values.volumeMounts }}
        - {{ toJson . }}
        {{- end }}
      env:
        {{- include "mq.clientEnv" . | nindent 8 }}
        - {name: NODE_ID, valueFrom: {fieldRef: {fieldPath: "metadata.labels['apps.kubernetes.io/pod-index']"}}}
        - {name: ZONE, valueFrom: {fieldRef: {fieldPath: "metadata.labels['topology.kubernetes.io/zone']"}}}
        - {name: HOST_IP, valueFrom: {fieldRef: {fieldPath: status.hostIP}}}
        - {name: CPUS, valueFrom: {resourceFieldRef: {resource: requests.cpu, divisor: "1"}}}
        {{- range .Values.env }}
        - {{ toJson . }}
        {{- end }}
      {{- with .Values.tieredStorage.credentialsSecret }}
      envFrom: [{secretRef: {name: {{ quote . }}}}]
      {{- end }}
      ports:
        - {name: kafka, containerPort: 9092}
        - {name: peer, containerPort: 9093}
        - {name: http, containerPort: 9644}
      resources: {{ toJson $set.resources }}
      {{- /* There is no startup probe, because /livez answers during recovery. */}}
      livenessProbe:
        httpGet: {path: /livez, port: http, scheme: {{ $scheme }}}
        periodSeconds: 10
        timeoutSeconds: 5
        failureThreshold: 6
      readinessProbe:
        httpGet: {path: "/readyz?in-sync", port: http, scheme: {{ $scheme }}}
        {{- /* Before 1.34, a roll with the policy Parallel ignores minReadySeconds. DNS has the pod's address during this delay. */}}
        {{- if and (semverCompare "<1.34.0-0" .Capabilities.KubeVersion.Version) (not $isOnlyController) }}
        initialDelaySeconds: {{ int .Values.upgrade.minReadySeconds }}
        {{- end }}
        periodSeconds: 2
        timeoutSeconds: 2
        failureThreshold: 3
{{- end }}
{{- end }}
