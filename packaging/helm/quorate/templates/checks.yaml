{{- /* Refuses combinations of values that the schema cannot express. It renders nothing. */ -}}
{{- $name := include "quorate.name" . }}

{{- range $route := list "ingress" "httpRoute" }}
  {{- if and (get $.Values $route).enabled (not (include "quorate.hostNames" $ | fromJsonArray)) }}
    {{- fail (printf "%s.enabled needs hosts with a DNS name" $route) }}
  {{- end }}
{{- end }}
{{- if and .Values.httpRoute.enabled (not .Values.httpRoute.parentRefs) }}
  {{- fail "httpRoute.enabled needs httpRoute.parentRefs" }}
{{- end }}
{{- $account := .Values.podSecurityContext | default dict }}
{{- if and .Values.ssh.enabled (or (ne (int $account.runAsUser) 708) (ne (int $account.runAsGroup) 708)) }}
  {{- fail "ssh.enabled needs 708 as runAsUser and runAsGroup of podSecurityContext, because sshd serves only the account with its own ids" }}
{{- end }}
{{- if and .Values.certManager.issuerRef (not (and .Values.certManager.enabled .Values.hosts)) }}
  {{- fail "certManager.issuerRef needs certManager.enabled and hosts" }}
{{- end }}
{{- if and .Values.metrics.serviceMonitor.enabled (not .Values.metrics.serviceMonitor.tokenSecret) }}
  {{- fail "metrics.serviceMonitor.enabled needs metrics.serviceMonitor.tokenSecret" }}
{{- end }}

{{- $mounts := .Values.extraVolumeMounts }}
{{- if .Values.archive.existingClaim }}
  {{- $mounts = append $mounts (dict "mountPath" "/mnt/archive") }}
{{- end }}
{{- if (.Values.lfs).existingClaim }}
  {{- $mounts = append $mounts (dict "mountPath" "/mnt/lfs") }}
{{- end }}
{{- range $place := list (list "archive" .Values.archive.target) (list "archive" .Values.restore.from) (list "lfs" ((.Values.lfs).target | default "")) }}
  {{- $folder := last $place }}
  {{- $mounted := false }}
  {{- range $mounts }}
    {{- $mounted = or $mounted (hasPrefix (printf "%s/" (clean .mountPath)) (printf "%s/" $folder)) }}
  {{- end }}
  {{- if and (hasPrefix "/" $folder) (not $mounted) }}
    {{- fail (printf "the folder %[1]s is on no shared volume: set %[2]s.existingClaim, and use a folder below /mnt/%[2]s" $folder (first $place)) }}
  {{- end }}
{{- end }}

{{- $running := lookup "apps/v1" "StatefulSet" .Release.Namespace $name }}
{{- if .Values.restore.from }}
  {{- if eq (clean .Values.restore.from) (clean .Values.archive.target) }}
    {{- fail "a restored cluster needs a new archive: archive.target must differ from restore.from" }}
  {{- end }}
  {{- if dig "spec" "replicas" 0 $running }}
    {{- fail "restore.from would stop the running cluster: restore into a new release" }}
  {{- end }}
{{- end }}

{{- $pods := dig "spec" "replicas" 0 $running | int }}
{{- $unready := include "quorate.unreadyPods" . | fromJsonArray }}
{{- if and .Release.IsUpgrade .Values.bootstrap.enabled (not .Values.restore.from) (eq (len $unready) $pods) }}
  {{- /* Helm takes the retry of a failed installation for an upgrade, which has no bootstrap Job. */}}
  {{- if include "quorate.installationIsUnfinished" . }}
    {{- fail (include "quorate.reinstallAdvice" .) }}
  {{- end }}
{{- end }}

{{- if and $pods (not .Values.skipUpgradeChecks) }}
  {{- if lt (add .Values.replicas 1) $pods }}
    {{- fail (printf "replicas would fall from %d to %d: remove one node at a time" $pods (int .Values.replicas)) }}
  {{- end }}
  {{- /* A rolling update stops the last pod at once, whatever the state of the others. */}}
  {{- if without $unready (printf "%s-%d" $name (sub $pods 1)) }}
    {{- fail (include "quorate.repairAdvice" .) }}
  {{- end }}
{{- end }}

{{- /* During a rolling update, nodes with different authorities would refuse each other. */}}
{{- range dig "spec" "template" "spec" "volumes" list $running }}
  {{- if and (eq .name "peer") (not $.Values.peer.existingSecret) (ne .secret.secretName (include "quorate.peerSecret" $)) }}
    {{- fail (printf "these values would replace the authority of the running nodes: set peer.existingSecret=%s" .secret.secretName) }}
  {{- end }}
{{- end }}
