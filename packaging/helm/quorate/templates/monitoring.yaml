{{- $monitor := .Values.metrics.serviceMonitor }}
{{- if $monitor.enabled }}
---
apiVersion: monitoring.coreos.com/v1
kind: ServiceMonitor
metadata:
  {{- include "quorate.metadata" (list . "") | nindent 2 }}
    {{- with $monitor.labels }}
    {{- toYaml . | nindent 4 }}
    {{- end }}
spec:
  # The headless Service also lists the pods that are not ready.
  selector:
    matchLabels:
      {{- include "quorate.releaseSelector" . | nindent 6 }}
      app.kubernetes.io/component: peers
  endpoints:
    - port: {{ include "quorate.scheme" . }}
      scheme: {{ include "quorate.scheme" . }}
      interval: {{ $monitor.interval }}
      authorization:
        credentials: {name: {{ quote $monitor.tokenSecret }}, key: token}
      {{- if .Values.tls.enabled }}
      {{- $tls := dict "serverName" (first .Values.hosts | default (include "quorate.serviceHost" .)) }}
      {{- if include "quorate.hasOwnAuthority" . }}
        {{- $_ := set $tls "ca" (dict "secret" (dict "name" (include "quorate.tlsSecret" .) "key" "ca.crt")) }}
      {{- end }}
      # Prometheus calls the pods by their addresses, which the certificate does not name.
      tlsConfig: {{ merge (deepCopy $monitor.tlsConfig) $tls | toJson }}
      {{- end }}
      # The alerts need the first two labels. The third keeps a node's series together when its address changes.
      relabelings:
        - {action: replace, targetLabel: job, replacement: quorate}
        - action: replace
          targetLabel: cluster
          replacement: {{ $monitor.cluster | default (printf "%s/%s" .Release.Namespace (include "quorate.name" .)) | quote }}
        - {action: replace, targetLabel: instance, sourceLabels: [__meta_kubernetes_pod_name, __meta_kubernetes_namespace], separator: .}
{{- end }}
{{- if .Values.metrics.prometheusRule.enabled }}
---
apiVersion: monitoring.coreos.com/v1
kind: PrometheusRule
metadata:
  {{- include "quorate.metadata" (list . "") | nindent 2 }}
    {{- with .Values.metrics.prometheusRule.labels }}
    {{- toYaml . | nindent 4 }}
    {{- end }}
spec:
  {{- /* A copy of packaging/monitoring/alerts.yml. Helm does not expand the templates of Prometheus in it. */}}
  {{- .Files.Get "alerts.yml" | required "the chart lacks alerts.yml" | nindent 2 }}
{{- end }}
