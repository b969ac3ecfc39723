{{- /* An authority for one purpose, and its Issuer. Takes the root and the suffix of their name. */}}
{{- define "quorate.authority" }}
{{- $name := include "quorate.name" (first .) }}
---
apiVersion: cert-manager.io/v1
kind: Certificate
metadata:
  {{- include "quorate.metadata" . | nindent 2 }}
spec:
  isCA: true
  commonName: {{ $name }}{{ last . }}
  secretName: {{ $name }}{{ last . }}-issued
  duration: 175200h
  {{- /* With a new key, renewed certificates would be refused until every node and client had the new authority. */}}
  privateKey: {algorithm: ECDSA, size: 256, rotationPolicy: Never}
  issuerRef: {kind: Issuer, name: {{ $name }}-self-signed}
---
apiVersion: cert-manager.io/v1
kind: Issuer
metadata:
  {{- include "quorate.metadata" . | nindent 2 }}
spec:
  ca: {secretName: {{ $name }}{{ last . }}-issued}
{{- end }}

{{- if .Values.certManager.enabled }}
{{- $name := include "quorate.name" . }}
---
apiVersion: cert-manager.io/v1
kind: Issuer
metadata:
  {{- include "quorate.metadata" (list . "-self-signed") | nindent 2 }}
spec:
  selfSigned: {}

{{- if not .Values.peer.existingSecret }}
{{- /* Every certificate of the peers' authority can act as a node, so it is never a shared issuer. */}}
{{- include "quorate.authority" (list . "-peer-ca") }}
---
apiVersion: cert-manager.io/v1
kind: Certificate
metadata:
  {{- include "quorate.metadata" (list . "-peer") | nindent 2 }}
spec:
  secretName: {{ include "quorate.peerSecret" . }}
  commonName: node
  dnsNames: [node]
  usages: [digital signature, server auth, client auth]
  privateKey: {algorithm: ECDSA, size: 256, rotationPolicy: Always}
  issuerRef: {kind: Issuer, name: {{ $name }}-peer-ca}
{{- end }}

{{- if and .Values.tls.enabled (not .Values.tls.existingSecret) }}
{{- if not .Values.certManager.issuerRef }}
{{- include "quorate.authority" (list . "-tls-ca") }}
{{- end }}
---
apiVersion: cert-manager.io/v1
kind: Certificate
metadata:
  {{- include "quorate.metadata" (list . "-tls") | nindent 2 }}
spec:
  secretName: {{ include "quorate.tlsSecret" . }}
  {{- /* The default duration of 90 days is within the 825 that Apple's systems accept. */}}
  usages: [digital signature, server auth]
  privateKey: {algorithm: ECDSA, size: 256, rotationPolicy: Always}
  {{- with include "quorate.hostAddresses" . | fromJsonArray }}
  ipAddresses: {{ toJson . }}
  {{- end }}
  {{- if .Values.certManager.issuerRef }}
  {{- /* A public issuer refuses the names of Services. */}}
  {{- with include "quorate.hostNames" . | fromJsonArray }}
  dnsNames: {{ toJson . }}
  {{- end }}
  issuerRef: {{ toJson .Values.certManager.issuerRef }}
  {{- else }}
  commonName: {{ $name }}
  dnsNames: {{ include "quorate.certificateNames" . }}
  issuerRef: {kind: Issuer, name: {{ $name }}-tls-ca}
  {{- end }}
{{- end }}
{{- end }}
