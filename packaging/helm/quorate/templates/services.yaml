# One DNS name for all nodes, and one for each. Nodes must find each other before they are ready.
apiVersion: v1
kind: Service
metadata:
  {{- include "quorate.metadata" (list . "-peers") | nindent 2 }}
    app.kubernetes.io/component: peers
spec:
  clusterIP: None
  publishNotReadyAddresses: true
  selector:
    {{- include "quorate.nodeSelector" . | nindent 4 }}
  ports:
    - {name: peer, port: 7081}
    - {name: {{ include "quorate.scheme" . }}, port: 7080}
---
# The address for clients. It leads to ready nodes only.
apiVersion: v1
kind: Service
metadata:
  {{- include "quorate.metadata" (list . "") | nindent 2 }}
  {{- with .Values.service.annotations }}
  annotations: {{ toJson . }}
  {{- end }}
spec:
  type: {{ .Values.service.type }}
  ipFamilyPolicy: {{ .Values.service.ipFamilyPolicy }}
  selector:
    {{- include "quorate.nodeSelector" . | nindent 4 }}
  ports:
    - name: {{ include "quorate.scheme" . }}
      appProtocol: {{ include "quorate.scheme" . }}
      port: {{ include "quorate.servicePort" . }}
      targetPort: 7080
{{- if .Values.ssh.enabled }}
---
apiVersion: v1
kind: Service
metadata:
  {{- include "quorate.metadata" (list . "-ssh") | nindent 2 }}
  {{- with .Values.ssh.service.annotations }}
  annotations: {{ toJson . }}
  {{- end }}
spec:
  type: {{ .Values.ssh.service.type }}
  ipFamilyPolicy: {{ .Values.service.ipFamilyPolicy }}
  selector:
    {{- include "quorate.nodeSelector" . | nindent 4 }}
  ports:
    - {name: ssh, port: {{ .Values.ssh.service.port }}, targetPort: 2222}
{{- end }}
