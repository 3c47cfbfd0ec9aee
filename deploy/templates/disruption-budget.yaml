{{- $config := include "skerry-hub.config" . | fromYaml }}
{{- if $config.store }}
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: {{ .Release.Name }}
  {{- include "skerry-hub.namespaceAndLabels" . | nindent 2 }}
spec:
  maxUnavailable: 1
  unhealthyPodEvictionPolicy: AlwaysAllow
  selector:
    matchLabels: {{- include "skerry-hub.selector" . | nindent 6 }}
{{- end }}
