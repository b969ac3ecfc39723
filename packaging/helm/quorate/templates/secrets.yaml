{{- /* Each Secret is generated once, and then copied from the cluster. Only the certificate for HTTPS is renewed. Like the claims, all outlive the release. */ -}}
{{- $name := include "quorate.name" . }}

{{- /* Takes the root and the suffix of the name. */}}
{{- define "quorate.keptSecret" }}
---
apiVersion: v1
kind: Secret
metadata:
  {{- include "quorate.metadata" . | nindent 2 }}
  annotations:
    helm.sh/resource-policy: keep
{{- end }}

{{- /* Takes a number of days. The dates sort as text. */}}
{{- define "quorate.dateAfterDays" }}
{{- dateInZone "2006-01-02" (now | mustDateModify (printf "%dh" (mul . 24))) "UTC" }}
{{- end }}

{{- if not .Values.admin.existingSecret }}
{{- $kept := (lookup "v1" "Secret" .Release.Namespace (printf "%s-admin" $name)).data | default dict }}
{{- include "quorate.keptSecret" (list . "-admin") }}
data:
  token: {{ $kept.token | default (randAlphaNum 40 | b64enc) }}
{{- end }}

{{- if not (or .Values.peer.existingSecret .Values.certManager.enabled) }}
{{- $data := (lookup "v1" "Secret" .Release.Namespace (printf "%s-peer" $name)).data }}
{{- if not $data }}
  {{- /* Every certificate of this authority can act as a node, so its key is not kept. */}}
  {{- $authority := genCAWithKey (printf "%s peers" $name) 7300 (genPrivateKey "ecdsa") }}
  {{- $node := genSignedCertWithKey "node" nil (list "node") 3650 $authority (genPrivateKey "ecdsa") }}
  {{- $data = dict "ca.crt" (b64enc $authority.Cert) "tls.crt" (b64enc $node.Cert) "tls.key" (b64enc $node.Key) }}
{{- end }}
{{- include "quorate.keptSecret" (list . "-peer") }}
type: kubernetes.io/tls
data:
  {{- toYaml $data | nindent 2 }}
{{- end }}

{{- if and .Values.tls.enabled (not (or .Values.tls.existingSecret .Values.certManager.enabled)) }}
{{- /* This authority is kept, so that clients go on trusting the server when its certificate changes. No pod mounts its key. */}}
{{- $authority := (lookup "v1" "Secret" .Release.Namespace (printf "%s-tls-ca" $name)).data }}
{{- if not $authority }}
  {{- $new := genCAWithKey (printf "%s HTTPS" $name) 7300 (genPrivateKey "ecdsa") }}
  {{- $authority = dict "tls.crt" (b64enc $new.Cert) "tls.key" (b64enc $new.Key) }}
{{- end }}
{{- include "quorate.keptSecret" (list . "-tls-ca") }}
type: kubernetes.io/tls
data:
  {{- toYaml $authority | nindent 2 }}

{{- if .Values.httpRoute.enabled }}
---
# The authority for the BackendTLSPolicy. A ConfigMap is the only source that every Gateway must support.
apiVersion: v1
kind: ConfigMap
metadata:
  {{- include "quorate.metadata" (list . "-tls-ca") | nindent 2 }}
data:
  ca.crt: {{ get $authority "tls.crt" | b64dec | quote }}
{{- end }}

{{- /* Apple's systems accept at most 825 days. Helm cannot read a certificate, so annotations record its hosts and its end. */}}
{{- $days := 730 }}
{{- $names := include "quorate.certificateNames" . | fromJsonArray }}
{{- $addresses := include "quorate.hostAddresses" . | fromJsonArray }}
{{- $hosts := concat $names $addresses | join "," }}
{{- $kept := lookup "v1" "Secret" .Release.Namespace (printf "%s-tls" $name) }}
{{- $data := $kept.data }}
{{- $expires := dig "metadata" "annotations" "quorate/expires" "" $kept }}
{{- $due := lt $expires (include "quorate.dateAfterDays" (div $days 2)) }}
{{- if or $due (ne (dig "metadata" "annotations" "quorate/names" "" $kept) $hosts) (ne (dig "data" "ca.crt" "" $kept) (get $authority "tls.crt")) }}
  {{- $signer := buildCustomCert (get $authority "tls.crt") (get $authority "tls.key") }}
  {{- $server := genSignedCertWithKey $name $addresses $names $days $signer (genPrivateKey "ecdsa") }}
  {{- $data = dict "ca.crt" (get $authority "tls.crt") "tls.crt" (b64enc $server.Cert) "tls.key" (b64enc $server.Key) }}
  {{- $expires = include "quorate.dateAfterDays" $days }}
{{- end }}
{{- include "quorate.keptSecret" (list . "-tls") }}
    quorate/names: {{ quote $hosts }}
    quorate/expires: {{ quote $expires }}
type: kubernetes.io/tls
data:
  {{- toYaml $data | nindent 2 }}
{{- end }}

{{- if and .Values.ssh.enabled (not .Values.ssh.existingSecret) }}
{{- $kept := (lookup "v1" "Secret" .Release.Namespace (printf "%s-ssh" $name)).data | default dict }}
{{- include "quorate.keptSecret" (list . "-ssh") }}
data:
  {{- /* The sshd of Debian 12 cannot read the format of Helm's Ed25519 keys. */}}
  host_key: {{ $kept.host_key | default (genPrivateKey "ecdsa" | b64enc) }}
{{- end }}
