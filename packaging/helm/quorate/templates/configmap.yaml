apiVersion: v1
kind: ConfigMap
metadata:
  {{- include "quorate.metadata" (list . "") | nindent 2 }}
data:
  quorate.toml: |
    {{- include "quorate.config" . | trim | nindent 4 }}
  {{- if .Values.ssh.enabled }}
  sshd_config: |
    {{- include "quorate.sshdConfig" . | nindent 4 }}
  {{- end }}
