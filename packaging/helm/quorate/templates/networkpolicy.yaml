{{- if .Values.networkPolicy.enabled }}
# Outgoing connections stay open, for DNS, the archive, webhooks and mirrors.
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  {{- include "quorate.metadata" (list . "") | nindent 2 }}
spec:
  podSelector:
    matchLabels:
      {{- include "quorate.nodeSelector" . | nindent 6 }}
  policyTypes: [Ingress]
  ingress:
    # Nodes also forward requests to each other's HTTP port. The bootstrap Job calls the peer port.
    - ports: [{port: 7080}, {port: 7081}]
      from:
        - podSelector:
            matchLabels:
              {{- include "quorate.releaseSelector" . | nindent 14 }}
    - ports: [{port: 7080}{{ if .Values.ssh.enabled }}, {port: 2222}{{ end }}]
      {{- with .Values.networkPolicy.clients }}
      from: {{ toJson . }}
      {{- end }}
{{- end }}
