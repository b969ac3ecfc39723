{{/* The names of the StatefulSet's pods that are missing or not ready, as a JSON list. */}}
{{- define "quorate.unreadyPods" -}}
{{- $name := include "quorate.name" . -}}
{{- $unready := list -}}
{{- range $index := lookup "apps/v1" "StatefulSet" .Release.Namespace $name | dig "spec" "replicas" 0 | int | until -}}
  {{- $pod := printf "%s-%d" $name $index -}}
  {{- $ready := false -}}
  {{- range lookup "v1" "Pod" $.Release.Namespace $pod | dig "status" "conditions" list -}}
    {{- $ready = or $ready (and (eq .type "Ready") (eq .status "True")) -}}
  {{- end -}}
  {{- if not $ready -}}
    {{- $unready = append $unready $pod -}}
  {{- end -}}
{{- end -}}
{{- toJson $unready -}}
{{- end }}

{{/* Not empty if the bootstrap Job has not succeeded, or if the API server has refused both the Job and the StatefulSet. */}}
{{- define "quorate.installationIsUnfinished" -}}
{{- $name := include "quorate.name" . -}}
{{- $namespace := .Release.Namespace -}}
{{- with lookup "batch/v1" "Job" $namespace (printf "%s-bootstrap" $name) -}}
  {{- if not (dig "status" "succeeded" 0 .) }}true{{ end -}}
{{- else -}}
  {{- $hasRun := or (lookup "apps/v1" "StatefulSet" $namespace $name) (lookup "v1" "PersistentVolumeClaim" $namespace (printf "data-%s-0" $name)) -}}
  {{- /* Without a cluster, as in `helm template`, every lookup is empty. */ -}}
  {{- if and (not $hasRun) (lookup "v1" "ServiceAccount" $namespace $name) }}true{{ end -}}
{{- end -}}
{{- end }}

{{- define "quorate.reinstallAdvice" -}}
the installation has not founded a cluster, and an upgrade cannot found one.
If the pods are still starting, wait for them. If the release has lost its volumes, restore it from its archive.
Otherwise run this command, which keeps the volumes and Secrets, and install again:

  helm uninstall {{ .Release.Name }} --namespace {{ .Release.Namespace }}
{{- end }}

{{/* A rolling update waits until its first pod is ready, and a node is ready only with a majority. A deleted pod gets the update at once. */}}
{{- define "quorate.deleteUnreadyPods" -}}
kubectl --namespace {{ .Release.Namespace }} delete pod --ignore-not-found {{ include "quorate.unreadyPods" . | fromJsonArray | join " " }}
{{- end }}

{{/* Helm prints no notes while it waits, so this message has all steps. */}}
{{- define "quorate.repairAdvice" -}}
{{ include "quorate.unreadyPods" . | fromJsonArray | first }} is not ready, and an upgrade would stop another pod.
If the pod is starting, wait for it. If the upgrade is the repair, repeat it with --set skipUpgradeChecks=true and without --wait.
Then replace the pods that are not ready, because the update may never reach them:

  {{ include "quorate.deleteUnreadyPods" . }}
{{- end }}
