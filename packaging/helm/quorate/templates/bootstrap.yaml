{{- if and .Release.IsInstall .Values.bootstrap.enabled (not .Values.restore.from) }}
# Founds the cluster (docs/decisions/0019-a-cluster-is-founded-once.md). The first upgrade deletes this Job.
# It is no hook, because `helm install --wait` runs hooks only after the pods are ready, and the pods wait for the Job.
apiVersion: batch/v1
kind: Job
metadata:
  {{- include "quorate.metadata" (list . "-bootstrap") | nindent 2 }}
spec:
  backoffLimit: 2
  template:
    metadata:
      labels:
        {{- include "quorate.podLabels" (list . "bootstrap") | nindent 8 }}
    spec:
      {{- include "quorate.pod" . | nindent 6 }}
      restartPolicy: Never
      containers:
        - name: bootstrap
          {{- include "quorate.container" . | nindent 10 }}
          args:
            - cluster
            - bootstrap
            - --nodes={{ .Values.replicas }}
            - --wait={{ .Values.bootstrap.waitSeconds }}
            {{- include "quorate.peerArguments" . | nindent 12 }}
          {{- include "quorate.smallResources" . | nindent 10 }}
          volumeMounts:
            - {name: peer, mountPath: /etc/quorate/peer, readOnly: true}
      volumes:
        {{- include "quorate.secretVolume" (list "peer" (include "quorate.peerSecret" .)) | nindent 8 }}
{{- end }}
