{{- if .Values.httpRoute.enabled }}
{{- $name := include "quorate.name" . }}
{{- $hosts := include "quorate.hostNames" . | fromJsonArray }}
apiVersion: gateway.networking.k8s.io/v1
kind: HTTPRoute
metadata:
  {{- include "quorate.metadata" (list . "") | nindent 2 }}
  {{- with .Values.httpRoute.annotations }}
  annotations: {{ toJson . }}
  {{- end }}
spec:
  parentRefs: {{ toJson .Values.httpRoute.parentRefs }}
  hostnames: {{ toJson $hosts }}
  rules:
    - matches:
        - path: {type: PathPrefix, value: /}
      backendRefs:
        - {group: "", kind: Service, name: {{ $name }}, port: {{ include "quorate.servicePort" . }}, weight: 1}
      # This timeout covers a whole push or clone, so it is off. The nodes end requests that make no progress.
      timeouts: {request: 0s}

{{- if .Values.tls.enabled }}
{{- $own := include "quorate.hasOwnAuthority" . }}
{{- $validation := dict "hostname" (empty $own | ternary (first $hosts) (include "quorate.serviceHost" .)) }}
{{- if .Values.httpRoute.caCertificateRefs }}
  {{- $_ := set $validation "caCertificateRefs" .Values.httpRoute.caCertificateRefs }}
{{- else if not $own }}
  {{- $_ := set $validation "wellKnownCACertificates" "System" }}
{{- else if .Values.certManager.enabled }}
  {{- /* cert-manager creates its authority after Helm has rendered the chart, and only as a Secret. */}}
  {{- $_ := set $validation "caCertificateRefs" (list (dict "group" "" "kind" "Secret" "name" (include "quorate.tlsSecret" .))) }}
{{- else }}
  {{- $_ := set $validation "caCertificateRefs" (list (dict "group" "" "kind" "ConfigMap" "name" (printf "%s-tls-ca" $name))) }}
{{- end }}
---
# Makes the Gateway call the pods with HTTPS, and verify their certificate.
apiVersion: gateway.networking.k8s.io/v1
kind: BackendTLSPolicy
metadata:
  {{- include "quorate.metadata" (list . "") | nindent 2 }}
spec:
  targetRefs:
    - {group: "", kind: Service, name: {{ $name }}}
  validation: {{ toJson $validation }}
{{- end }}
{{- end }}
