{{/* What the pods of the nodes and of the Jobs have in common. */}}
{{- define "quorate.pod" -}}
serviceAccountName: {{ include "quorate.name" . }}
automountServiceAccountToken: false
{{- /* Otherwise Kubernetes adds variables named QUORATE_* for the Services. */}}
enableServiceLinks: false
{{- with .Values.podSecurityContext }}
securityContext: {{ toJson . }}
{{- end }}
{{- with .Values.image.pullSecrets }}
imagePullSecrets:
  {{- range . }}
  - name: {{ quote . }}
  {{- end }}
{{- end }}
{{- with .Values.nodeSelector }}
nodeSelector: {{ toJson . }}
{{- end }}
{{- with .Values.tolerations }}
tolerations: {{ toJson . }}
{{- end }}
{{- with .Values.priorityClassName }}
priorityClassName: {{ quote . }}
{{- end }}
{{- end }}

{{/* Takes the root and the component. */}}
{{- define "quorate.podLabels" -}}
{{- $own := include "quorate.releaseSelector" (first .) | fromYaml -}}
{{- merge (set $own "app.kubernetes.io/component" (last .)) (first .).Values.podLabels | toYaml -}}
{{- end }}

{{- define "quorate.container" -}}
image: {{ printf "%s:%s" .Values.image.repository (.Values.image.tag | default .Chart.AppVersion) | quote }}
imagePullPolicy: {{ .Values.image.pullPolicy }}
terminationMessagePolicy: FallbackToLogsOnError
securityContext:
  allowPrivilegeEscalation: false
  readOnlyRootFilesystem: true
  capabilities: {drop: [ALL]}
{{- end }}

{{- define "quorate.smallResources" -}}
resources:
  requests: {cpu: 50m, memory: 64Mi}
  limits: {memory: 256Mi}
{{- end }}

{{- define "quorate.peerArguments" -}}
- --join={{ include "quorate.name" . }}-peers:7081
- --peer-ca=/etc/quorate/peer/ca.crt
- --peer-cert=/etc/quorate/peer/tls.crt
- --peer-key=/etc/quorate/peer/tls.key
{{- end }}

{{- define "quorate.claim" -}}
accessModes: [ReadWriteOnce]
{{- with .Values.persistence.storageClass }}
storageClassName: {{ quote . }}
{{- end }}
resources:
  requests: {storage: {{ quote .Values.persistence.size }}}
{{- end }}

{{/* The mounts and volumes that a node shares with the restore Job. */}}
{{- define "quorate.storageMounts" -}}
- {name: data, mountPath: /var/lib/quorate}
- {name: tmp, mountPath: /tmp}
{{- if .Values.archive.existingClaim }}
- {name: archive, mountPath: /mnt/archive}
{{- end }}
{{- if .Values.archive.keySecret }}
- {name: archive-key, mountPath: /etc/quorate/archive-key, readOnly: true}
{{- end }}
{{- if .Values.archive.s3.existingSecret }}
- {name: s3, mountPath: /etc/quorate/s3, readOnly: true}
{{- end }}
{{- if (.Values.lfs).existingClaim }}
- {name: lfs, mountPath: /mnt/lfs}
{{- end }}
{{- if (.Values.lfs).keySecret }}
- {name: lfs-key, mountPath: /etc/quorate/lfs-key, readOnly: true}
{{- end }}
{{- if ((.Values.lfs).s3).existingSecret }}
- {name: lfs-s3, mountPath: /etc/quorate/lfs-s3, readOnly: true}
{{- end }}
{{- range .Values.extraVolumeMounts }}
- {{ toJson . }}
{{- end }}
{{- end }}

{{- define "quorate.storageVolumes" -}}
- name: tmp
  emptyDir: {}
{{- with .Values.archive.existingClaim }}
- name: archive
  persistentVolumeClaim: {claimName: {{ quote . }}}
{{- end }}
{{- with .Values.archive.keySecret }}
{{ include "quorate.secretVolume" (list "archive-key" .) }}
{{- end }}
{{- with .Values.archive.s3.existingSecret }}
{{ include "quorate.secretVolume" (list "s3" .) }}
{{- end }}
{{- with (.Values.lfs).existingClaim }}
- name: lfs
  persistentVolumeClaim: {claimName: {{ quote . }}}
{{- end }}
{{- with (.Values.lfs).keySecret }}
{{ include "quorate.secretVolume" (list "lfs-key" .) }}
{{- end }}
{{- with ((.Values.lfs).s3).existingSecret }}
{{ include "quorate.secretVolume" (list "lfs-s3" .) }}
{{- end }}
{{- range .Values.extraVolumes }}
- {{ toJson . }}
{{- end }}
{{- end }}

{{/* Takes the names of the volume and of the Secret. */}}
{{- define "quorate.secretVolume" -}}
- name: {{ first . }}
  secret: {secretName: {{ last . | quote }}, defaultMode: 0440}
{{- end }}
