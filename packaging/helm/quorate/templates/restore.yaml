{{- if .Values.restore.from }}
{{- $hasBucket := ((include "quorate.config" . | fromToml).lfs).target }}
{{- $claim := printf "data-%s-0" (include "quorate.name" .) }}
# The StatefulSet finds this claim by its name, and gives it to the first pod.
apiVersion: v1
kind: PersistentVolumeClaim
metadata:
  name: {{ $claim }}
  namespace: {{ quote .Release.Namespace }}
  labels:
    {{- include "quorate.nodeSelector" . | nindent 4 }}
  annotations:
    helm.sh/resource-policy: keep
spec:
  {{- include "quorate.claim" . | nindent 2 }}
---
apiVersion: batch/v1
kind: Job
metadata:
  {{- include "quorate.metadata" (list . "-restore") | nindent 2 }}
spec:
  # Each attempt resumes the former one.
  backoffLimit: 2
  template:
    metadata:
      labels:
        {{- include "quorate.podLabels" (list . "restore") | nindent 8 }}
      {{- if $hasBucket }}
      annotations:
        quorate/config: {{ include "quorate.config" . | quote }}
      {{- end }}
    spec:
      {{- include "quorate.pod" . | nindent 6 }}
      restartPolicy: Never
      containers:
        - name: restore
          {{- include "quorate.container" . | nindent 10 }}
          args:
            - restore
            - {{ quote .Values.restore.from }}
            - --data=/var/lib/quorate
            {{- $backup := (include "quorate.config" . | fromToml).backup }}
            {{- range $key := list "key_file" "s3_endpoint" "s3_region" "s3_credentials" "s3_addressing" "s3_ca_file" }}
            {{- with get $backup $key }}
            - {{ printf "--%s=%s" (replace "_" "-" $key) . | quote }}
            {{- end }}
            {{- end }}
            {{- if $hasBucket }}
            - --config=/etc/quorate/config/quorate.toml
            {{- end }}
            {{- range .Values.restore.extraArgs }}
            - {{ quote . }}
            {{- end }}
          {{- with .Values.extraEnv }}
          env: {{ toJson . }}
          {{- end }}
          resources: {{ toJson .Values.resources }}
          volumeMounts:
            {{- include "quorate.storageMounts" . | nindent 12 }}
            {{- if $hasBucket }}
            - {name: config, mountPath: /etc/quorate/config, readOnly: true}
            {{- end }}
      volumes:
        {{- if $hasBucket }}
        - name: config
          downwardAPI:
            items:
              - {path: quorate.toml, fieldRef: {fieldPath: "metadata.annotations['quorate/config']"}}
        {{- end }}
        - name: data
          persistentVolumeClaim: {claimName: {{ $claim }}}
        {{- include "quorate.storageVolumes" . | nindent 8 }}
{{- end }}
