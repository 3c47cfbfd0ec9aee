# This is a Secret, because an address in hub.yaml can contain a password.
apiVersion: v1
kind: Secret
metadata:
  name: {{ .Release.Name }}-config
  {{- include "skerry-hub.namespaceAndLabels" . | nindent 2 }}
data:
  hub.yaml: {{ include "skerry-hub.config" . | b64enc }}
