{{- include "mq.refuseRename" . }}
{{- $rolling := include "mq.rollingSet" . }}
{{- range $set := include "mq.sets" . | fromJsonArray }}
{{- $pod := include "mq.nodePod" (list $ $set) }}
{{- $voters := toString (int $.Values.controllers.replicas) }}
{{- with lookup "apps/v1" "StatefulSet" $.Release.Namespace $set.name }}
  {{- $before := dig "spec" "selector" "matchLabels" "mq/voters" $voters . }}
  {{- if ne $before $voters }}
    {{- fail (printf "controllers.replicas cannot change from %s to %s; to add or remove nodes, change brokers.replicas" $before $voters) }}
  {{- end }}
  {{- if ne (len .spec.volumeClaimTemplates) (len ($set.storage.disks | default list) | add1 | int) }}
    {{- fail (printf "storage.disks: Kubernetes cannot change the volumes of the StatefulSet %s; see mq-kubernetes(7)" $set.name) }}
  {{- end }}
  {{- if ne (dig "spec" "ordinals" "start" 0 . | int) (int $set.firstId) }}
    {{- fail "the order of brokers.zones decides the node ids; add and remove zones only at its end" }}
  {{- end }}
{{- end }}
---
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: {{ $set.name }}
  labels: {{- include "mq.labels" $ | nindent 4 }}
  annotations: {mq/template: {{ sha256sum $pod | quote }}}
spec:
  serviceName: {{ include "mq.name" $ }}-nodes
  replicas: {{ $set.replicas }}
  ordinals: {start: {{ $set.firstId }}}
  # A new cluster forms only when all voters run.
  podManagementPolicy: Parallel
  minReadySeconds: {{ $.Values.upgrade.minReadySeconds }}
  updateStrategy:
    type: RollingUpdate
    rollingUpdate: {partition: {{ eq $set.name $rolling | ternary 0 10000 }}}
  # A selector cannot change, so Kubernetes itself refuses another number of voters.
  selector: {matchLabels: {mq/set: {{ $set.name }}, mq/voters: {{ quote $voters }}}}
  template: {{- $pod | nindent 4 }}
  persistentVolumeClaimRetentionPolicy: {whenDeleted: Retain, whenScaled: Retain}
  volumeClaimTemplates:
    - apiVersion: v1
      kind: PersistentVolumeClaim
      metadata: {name: data}
      spec:
        accessModes: [ReadWriteOnce]
        resources: {requests: {storage: {{ quote $set.storage.size }}}}
        {{- with $set.storage.className }}
        storageClassName: {{ quote . }}
        {{- end }}
    {{- range $i, $disk := $set.storage.disks }}
    - apiVersion: v1
      kind: PersistentVolumeClaim
      metadata: {name: disk-{{ $i }}}
      spec:
        accessModes: [ReadWriteOnce]
        resources: {requests: {storage: {{ quote $disk.size }}}}
        {{- with $disk.className | default $set.storage.className }}
        storageClassName: {{ quote . }}
        {{- end }}
    {{- end }}
{{- end }}
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: {{ include "mq.name" . }}
  labels: {{- include "mq.labels" . | nindent 4 }}
spec:
  maxUnavailable: 1
  unhealthyPodEvictionPolicy: AlwaysAllow
  selector:
    matchLabels: {{- include "mq.nodeLabels" . | nindent 6 }}
