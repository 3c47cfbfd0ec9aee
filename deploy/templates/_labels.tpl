{{- define "skerry-hub.selector" -}}
app.kubernetes.io/name: skerry-hub
app.kubernetes.io/instance: {{ .Release.Name | quote }}
{{- end }}

{{/* The labels come last, so that a template can add its own. */}}
{{- define "skerry-hub.namespaceAndLabels" -}}
namespace: {{ .Release.Namespace | quote }}
labels:
  {{- include "skerry-hub.selector" . | nindent 2 }}
  app.kubernetes.io/managed-by: {{ .Release.Service }}
{{- end }}
