{{/* Leaves room for the suffixes of the chart and for those of the controllers. */}}
{{- define "quorate.name" -}}
{{- $derived := contains "quorate" .Release.Name | ternary .Release.Name (printf "%s-quorate" .Release.Name) -}}
{{- $name := .Values.fullnameOverride | default $derived -}}
{{- /* YAML would read some words as booleans. */ -}}
{{- if or (not (regexMatch "^[a-z][-a-z0-9]{0,39}$" $name)) (not (kindIs "string" (fromYaml (printf "name: %s" $name)).name)) -}}
  {{- fail (printf "%s cannot name the Services: set fullnameOverride to at most 40 letters, digits and hyphens" $name) -}}
{{- end -}}
{{- $name -}}
{{- end }}

{{/* Selects all pods of the release, including those of its Jobs. */}}
{{- define "quorate.releaseSelector" -}}
app.kubernetes.io/name: quorate
app.kubernetes.io/instance: {{ .Release.Name | quote }}
{{- end }}

{{/* Selects the nodes only. */}}
{{- define "quorate.nodeSelector" -}}
{{ include "quorate.releaseSelector" . }}
app.kubernetes.io/component: node
{{- end }}

{{- define "quorate.labels" -}}
{{ include "quorate.releaseSelector" . }}
app.kubernetes.io/version: {{ .Chart.AppVersion | quote }}
app.kubernetes.io/managed-by: {{ .Release.Service }}
helm.sh/chart: {{ printf "%s-%s" .Chart.Name .Chart.Version | replace "+" "_" }}
{{- end }}

{{/* Takes the root and the suffix of the name. */}}
{{- define "quorate.metadata" -}}
{{- $root := first . -}}
name: {{ include "quorate.name" $root }}{{ last . }}
namespace: {{ $root.Release.Namespace | quote }}
labels:
  {{- include "quorate.labels" $root | nindent 2 }}
{{- end }}

{{- define "quorate.scheme" -}}
{{ .Values.tls.enabled | ternary "https" "http" }}
{{- end }}

{{- define "quorate.servicePort" -}}
{{ .Values.service.port | default (.Values.tls.enabled | ternary 443 80) }}
{{- end }}

{{- define "quorate.serviceHost" -}}
{{ include "quorate.name" . }}.{{ .Release.Namespace }}.svc
{{- end }}

{{/* The IP addresses in `hosts`, as a JSON list. The schema has checked their form. */}}
{{- define "quorate.hostAddresses" -}}
{{- $addresses := list -}}
{{- range .Values.hosts -}}
  {{- if regexMatch "^[0-9.]+$|:" . -}}
    {{- $addresses = append $addresses . -}}
  {{- end -}}
{{- end -}}
{{- toJson $addresses -}}
{{- end }}

{{/* The DNS names in `hosts`, as a JSON list. */}}
{{- define "quorate.hostNames" -}}
{{- $addresses := include "quorate.hostAddresses" . | fromJsonArray -}}
{{- $names := list -}}
{{- range .Values.hosts -}}
  {{- if not (has . $addresses) -}}
    {{- $names = append $names . -}}
  {{- end -}}
{{- end -}}
{{- toJson $names -}}
{{- end }}

{{/* Not empty if an authority of this release signs the certificate for HTTPS. */}}
{{- define "quorate.hasOwnAuthority" -}}
{{- if not (or .Values.tls.existingSecret .Values.certManager.issuerRef) }}true{{ end -}}
{{- end }}

{{/* The DNS names in a certificate from the release's own authority, as a JSON list. localhost is for `kubectl port-forward`. */}}
{{- define "quorate.certificateNames" -}}
{{- $name := include "quorate.name" . -}}
{{- $host := include "quorate.serviceHost" . -}}
{{- $public := include "quorate.hostNames" . | fromJsonArray -}}
{{- concat $public (list $name (printf "%s.%s" $name .Release.Namespace) $host (printf "%s.cluster.local" $host) "localhost") | uniq | toJson -}}
{{- end }}

{{/* Secrets of cert-manager have their own names, so that it never overwrites a generated one. */}}
{{- define "quorate.peerSecret" -}}
{{ .Values.peer.existingSecret | default (printf "%s-peer%s" (include "quorate.name" .) (.Values.certManager.enabled | ternary "-issued" "")) }}
{{- end }}

{{- define "quorate.tlsSecret" -}}
{{ .Values.tls.existingSecret | default (printf "%s-tls%s" (include "quorate.name" .) (.Values.certManager.enabled | ternary "-issued" "")) }}
{{- end }}

{{- define "quorate.adminSecret" -}}
{{ .Values.admin.existingSecret | default (printf "%s-admin" (include "quorate.name" .)) }}
{{- end }}

{{- define "quorate.sshSecret" -}}
{{ .Values.ssh.existingSecret | default (printf "%s-ssh" (include "quorate.name" .)) }}
{{- end }}
