{{- $name := include "quorate.name" . -}}
{{- $scheme := include "quorate.scheme" . -}}
# One StatefulSet serves all zones, because several would replace their pods at the same time.
apiVersion: apps/v1
kind: StatefulSet
metadata:
  {{- include "quorate.metadata" (list . "") | nindent 2 }}
spec:
  serviceName: {{ $name }}-peers
  replicas: {{ if .Values.restore.from }}0{{ else }}{{ .Values.replicas }}{{ end }}
  # A node is ready only with a majority, so no pod may wait for another one.
  podManagementPolicy: Parallel
  # Gives load balancers time to find a new pod.
  minReadySeconds: 10
  selector:
    matchLabels:
      {{- include "quorate.nodeSelector" . | nindent 6 }}
  template:
    metadata:
      labels:
        {{- include "quorate.podLabels" (list . "node") | nindent 8 }}
      annotations:
        # Each pod has its own configuration. In a ConfigMap, a mistake would also reach the pods that an update has not replaced.
        quorate/config: {{ include "quorate.config" . | quote }}
        {{- if .Values.ssh.enabled }}
        quorate/sshd-config: {{ printf "%s\n" (include "quorate.sshdConfig" .) | quote }}
        {{- end }}
        {{- with .Values.podAnnotations }}
        {{- toYaml . | nindent 8 }}
        {{- end }}
    spec:
      {{- include "quorate.pod" . | nindent 6 }}
      terminationGracePeriodSeconds: {{ include "quorate.graceSeconds" . }}
      {{- $nodes := dict "matchLabels" (include "quorate.nodeSelector" . | fromYaml) | toJson }}
      affinity:
        podAntiAffinity:
          {{- if eq .Values.antiAffinity "required" }}
          requiredDuringSchedulingIgnoredDuringExecution:
            - {topologyKey: kubernetes.io/hostname, labelSelector: {{ $nodes }}}
          {{- else }}
          preferredDuringSchedulingIgnoredDuringExecution:
            - weight: 100
              podAffinityTerm: {topologyKey: kubernetes.io/hostname, labelSelector: {{ $nodes }}}
          {{- end }}
      topologySpreadConstraints:
        - topologyKey: {{ quote .Values.zones.label }}
          maxSkew: 1
          whenUnsatisfiable: {{ .Values.zones.enabled | ternary "DoNotSchedule" "ScheduleAnyway" }}
          nodeTaintsPolicy: Honor
          labelSelector: {{ $nodes }}
      {{- $archiveOnClaim := and .Values.archive.existingClaim (hasPrefix "/mnt/archive/" .Values.archive.target) }}
      {{- if or $archiveOnClaim .Values.zones.enabled .Values.ssh.enabled }}
      initContainers:
      {{- end }}
        {{- if $archiveOnClaim }}
        # The server does not create the folder of its archive.
        - name: archive
          {{- include "quorate.container" . | nindent 10 }}
          command: [mkdir, --parents, --mode=700, {{ quote .Values.archive.target }}]
          {{- include "quorate.smallResources" . | nindent 10 }}
          volumeMounts:
            - {name: archive, mountPath: /mnt/archive}
        {{- end }}
        {{- if .Values.zones.enabled }}
        # Reads the zone from the labels of the machine, and writes it into a copy of the configuration.
        - name: zone
          {{- include "quorate.container" . | nindent 10 }}
          command:
            - sh
            - -ec
            - |
              machine=$(sed 's/^/Authorization: Bearer /' /etc/quorate/api/token |
                curl --silent --show-error --fail --max-time 30 --cacert /etc/quorate/api/ca.crt --header @- \
                  "https://kubernetes.default.svc/api/v1/nodes/$MACHINE?pretty=true")
              zone=$(printf '%s\n' "$machine" | sed -n '/^    "labels": {/,/^    }/p' | grep -F "\"$LABEL\":" | cut -d '"' -f 4)
              [ -n "$zone" ] || { echo "the machine $MACHINE has no label $LABEL" >&2; exit 1; }
              sed "s/@ZONE@/$zone/" /etc/quorate/config/quorate.toml >/zoned/quorate.toml
          env:
            - name: MACHINE
              valueFrom:
                fieldRef: {fieldPath: spec.nodeName}
            - {name: LABEL, value: {{ quote .Values.zones.label }}}
          {{- include "quorate.smallResources" . | nindent 10 }}
          volumeMounts:
            - {name: api, mountPath: /etc/quorate/api, readOnly: true}
            - {name: config, mountPath: /etc/quorate/config, readOnly: true}
            - {name: zoned, mountPath: /zoned}
        {{- end }}
        {{- if .Values.ssh.enabled }}
        # Kubernetes stops this kind of sidecar after the server, so running sessions can end.
        - name: sshd
          restartPolicy: Always
          {{- include "quorate.container" . | nindent 10 }}
          command:
            - sh
            - -ec
            - |
              set -- /usr/sbin/sshd -f /etc/quorate/config/sshd_config
              # From OpenSSH 9.8 on, the failures of one client would lock out all that share a load balancer's address.
              if "$@" -t -o PerSourcePenalties=no 2>/dev/null; then set -- "$@" -o PerSourcePenalties=no; fi
              exec "$@" -D -e
          ports:
            - {name: ssh, containerPort: 2222}
          startupProbe:
            tcpSocket: {port: 2222}
            periodSeconds: 1
            failureThreshold: 60
          resources: {{ toJson .Values.ssh.resources }}
          volumeMounts:
            - {name: config, mountPath: /etc/quorate/config, readOnly: true}
            - {name: host-key, mountPath: /etc/quorate/ssh, readOnly: true}
            - {name: socket, mountPath: /run/quorate}
        {{- end }}
      containers:
        - name: quorate
          {{- include "quorate.container" . | nindent 10 }}
          args:
            - serve
            - --config=/etc/quorate/config/quorate.toml
            - --data=/var/lib/quorate
            - --http=[::]:7080
            {{- if .Values.tls.enabled }}
            - --tls-cert=/etc/quorate/tls/tls.crt
            - --tls-key=/etc/quorate/tls/tls.key
            {{- end }}
            - --admin-token-file=/etc/quorate/admin/token
            - {{ printf "--admin-user=%s" .Values.admin.user | quote }}
            - --peer=[::]:7081
            - --advertise=$(POD_NAME).{{ $name }}-peers:7081
            {{- include "quorate.peerArguments" . | nindent 12 }}
          env:
            - name: POD_NAME
              valueFrom:
                fieldRef: {fieldPath: metadata.name}
            {{- range .Values.extraEnv }}
            - {{ toJson . }}
            {{- end }}
          ports:
            - {name: {{ $scheme }}, containerPort: 7080}
            - {name: peer, containerPort: 7081}
          # Allows an hour for the start, which may replay a log or migrate data.
          startupProbe:
            httpGet: {scheme: {{ upper $scheme }}, port: 7080, path: /livez}
            periodSeconds: 2
            failureThreshold: 1800
          livenessProbe:
            httpGet: {scheme: {{ upper $scheme }}, port: 7080, path: /livez}
            periodSeconds: 10
            timeoutSeconds: 5
            failureThreshold: 6
          # Kubernetes stops the next pod as soon as this one is ready, so the node must first have caught up.
          readinessProbe:
            httpGet: {scheme: {{ upper $scheme }}, port: 7080, path: "/readyz?replicas=true"}
            periodSeconds: 2
            timeoutSeconds: 2
            failureThreshold: 2
          resources: {{ toJson .Values.resources }}
          volumeMounts:
            {{- include "quorate.storageMounts" . | nindent 12 }}
            - {name: {{ .Values.zones.enabled | ternary "zoned" "config" }}, mountPath: /etc/quorate/config, readOnly: true}
            - {name: admin, mountPath: /etc/quorate/admin, readOnly: true}
            - {name: peer, mountPath: /etc/quorate/peer, readOnly: true}
            {{- if .Values.tls.enabled }}
            - {name: tls, mountPath: /etc/quorate/tls, readOnly: true}
            {{- end }}
            {{- if .Values.ssh.enabled }}
            - {name: socket, mountPath: /run/quorate}
            {{- end }}
      volumes:
        {{- include "quorate.storageVolumes" . | nindent 8 }}
        - name: config
          downwardAPI:
            items:
              - {path: quorate.toml, fieldRef: {fieldPath: "metadata.annotations['quorate/config']"}}
              {{- if .Values.ssh.enabled }}
              - {path: sshd_config, fieldRef: {fieldPath: "metadata.annotations['quorate/sshd-config']"}}
              {{- end }}
        # This Secret may be deleted once the cluster has users.
        - name: admin
          secret: {secretName: {{ include "quorate.adminSecret" . | quote }}, defaultMode: 0440, optional: true}
        {{- include "quorate.secretVolume" (list "peer" (include "quorate.peerSecret" .)) | nindent 8 }}
        {{- if .Values.tls.enabled }}
        {{- include "quorate.secretVolume" (list "tls" (include "quorate.tlsSecret" .)) | nindent 8 }}
        {{- end }}
        {{- if .Values.ssh.enabled }}
        {{- include "quorate.secretVolume" (list "host-key" (include "quorate.sshSecret" .)) | nindent 8 }}
        - name: socket
          emptyDir: {}
        {{- end }}
        {{- if .Values.zones.enabled }}
        - name: zoned
          emptyDir: {}
        - name: api
          projected:
            defaultMode: 0440
            sources:
              - serviceAccountToken: {path: token, expirationSeconds: 600}
              - configMap: {name: kube-root-ca.crt}
        {{- end }}
  volumeClaimTemplates:
    - metadata:
        name: data
      spec:
        {{- include "quorate.claim" . | nindent 8 }}
