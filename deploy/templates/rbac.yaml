{{- $config := include "skerry-hub.config" . | fromYaml }}
apiVersion: v1
kind: ServiceAccount
metadata:
  name: {{ .Release.Name }}
  {{- include "skerry-hub.namespaceAndLabels" . | nindent 2 }}
automountServiceAccountToken: false
{{- if $config.store }}
---
# The container `label-leader` moves the leader's label between the two Pods.
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  name: {{ .Release.Name }}
  {{- include "skerry-hub.namespaceAndLabels" . | nindent 2 }}
rules:
  - apiGroups: [""]
    resources: [pods]
    resourceNames: [{{ .Release.Name }}-0, {{ .Release.Name }}-1]
    verbs: [patch]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  name: {{ .Release.Name }}
  {{- include "skerry-hub.namespaceAndLabels" . | nindent 2 }}
roleRef: { apiGroup: rbac.authorization.k8s.io, kind: Role, name: {{ .Release.Name }} }
subjects:
  - { kind: ServiceAccount, name: {{ .Release.Name }}, namespace: {{ quote .Release.Namespace }} }
{{- end }}
