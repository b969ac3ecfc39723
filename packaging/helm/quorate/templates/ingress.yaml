{{- if .Values.ingress.enabled }}
apiVersion: networking.k8s.io/v1
kind: Ingress
metadata:
  {{- include "quorate.metadata" (list . "") | nindent 2 }}
  {{- $protocol := dict "nginx.ingress.kubernetes.io/backend-protocol" (include "quorate.scheme" . | upper) }}
  annotations:
    {{- merge (deepCopy .Values.ingress.annotations) $protocol | toYaml | nindent 4 }}
spec:
  {{- with .Values.ingress.className }}
  ingressClassName: {{ quote . }}
  {{- end }}
  tls:
    - hosts: {{ include "quorate.hostNames" . }}
      {{- with .Values.ingress.tlsSecret }}
      secretName: {{ quote . }}
      {{- end }}
  rules:
    {{- range include "quorate.hostNames" . | fromJsonArray }}
    - host: {{ quote . }}
      http:
        paths:
          - path: /
            pathType: Prefix
            backend:
              service:
                name: {{ include "quorate.name" $ }}
                port: {name: {{ include "quorate.scheme" $ }}}
    {{- end }}
{{- end }}
