{{/* The server's configuration file: the keys that follow from values, overridden by `config`. */}}
{{- define "quorate.config" -}}
{{- $server := dict -}}
{{- if or .Values.ingress.enabled .Values.httpRoute.enabled -}}
  {{- $_ := set $server "url" (printf "https://%s" (include "quorate.hostNames" . | fromJsonArray | first)) -}}
{{- end -}}
{{- if .Values.zones.enabled -}}
  {{- $_ := set $server "zone" "@ZONE@" -}}
{{- end -}}

{{- /* Ingress controllers and cloud load balancers need some seconds to drop a pod that stops. */ -}}
{{- $config := dict "server" $server "timeouts" (dict "announce_stop_ms" 10000 "drain_ms" 30000) -}}
{{- if .Values.ssh.enabled -}}
  {{- $_ := set $config "ssh" (dict "socket" "/run/quorate/ssh.sock") -}}
{{- end -}}

{{- with .Values.archive -}}
  {{- $keys := dict "target" .target "keep" .keep "s3_endpoint" .s3.endpoint "s3_region" .s3.region -}}
  {{- $_ := set $keys "key_file" (and .keySecret "/etc/quorate/archive-key/key") -}}
  {{- $_ := set $keys "s3_credentials" (and .s3.existingSecret "/etc/quorate/s3/credentials") -}}
  {{- $_ := set $config "backup" dict -}}
  {{- range $key, $value := $keys -}}
    {{- if $value -}}
      {{- $_ := set $config.backup $key $value -}}
    {{- end -}}
  {{- end -}}
{{- end -}}

{{- /* `helm upgrade --reuse-values` from an earlier chart has no `lfs`. */ -}}
{{- if (.Values.lfs).target -}}
  {{- $lfs := .Values.lfs -}}
  {{- $keys := dict "target" $lfs.target "link_lifetime" $lfs.linkLifetime "s3_endpoint" ($lfs.s3).endpoint "s3_region" ($lfs.s3).region -}}
  {{- $_ := set $keys "key_file" (and $lfs.keySecret "/etc/quorate/lfs-key/key") -}}
  {{- $_ := set $keys "s3_credentials" (and ($lfs.s3).existingSecret "/etc/quorate/lfs-s3/credentials") -}}
  {{- $_ := set $config "lfs" dict -}}
  {{- range $key, $value := $keys -}}
    {{- if $value -}}
      {{- $_ := set $config.lfs $key $value -}}
    {{- end -}}
  {{- end -}}
  {{- if not (kindIs "invalid" $lfs.cacheBytes) -}}
    {{- $_ := set $config.lfs "cache_bytes" (int64 $lfs.cacheBytes) -}}
  {{- end -}}
{{- end -}}

{{- $own := fromToml .Values.config -}}
{{- with $own.Error -}}
  {{- fail (printf "config is not valid TOML: %s" .) -}}
{{- end -}}
{{- mergeOverwrite $config $own | toToml -}}
{{- end }}

{{/* A node announces its stop, drains its requests, and then needs time for its leaderships and the archive. */}}
{{- define "quorate.graceSeconds" -}}
{{- $timeouts := (include "quorate.config" . | fromToml).timeouts -}}
{{- add (div (add $timeouts.announce_stop_ms $timeouts.drain_ms) 1000) 25 -}}
{{- end }}

{{/* The image's file for the account git comes last, because it ends with a Match block. */}}
{{- define "quorate.sshdConfig" -}}
Port 2222
HostKey /etc/quorate/ssh/host_key
PidFile none
UsePAM no
AllowUsers git
PasswordAuthentication no
KbdInteractiveAuthentication no
Include /etc/ssh/sshd_config.d/quorate.conf
{{- end }}
