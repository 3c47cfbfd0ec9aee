{{/* All containers have these fields. */}}
{{- define "skerry-hub.container" -}}
image: {{ required "The value `image` is missing. Add --set image=REGISTRY/skerry-hub:VERSION. docs/start/images.md says how to build the image." .Values.image | quote }}
terminationMessagePolicy: FallbackToLogsOnError
securityContext:
  allowPrivilegeEscalation: false
  readOnlyRootFilesystem: true
  capabilities: { drop: [ALL] }
{{- end }}

{{/* Only these containers get a token. The hub, which faces the internet, has none. */}}
{{- define "skerry-hub.labelContainer" -}}
{{ include "skerry-hub.container" . }}
env:
  - { name: POD_NAME, valueFrom: { fieldRef: { fieldPath: metadata.name } } }
  - { name: NODE_EXTRA_CA_CERTS, value: /var/run/secrets/kubernetes.io/serviceaccount/ca.crt }
resources:
  requests: { cpu: 10m, memory: 96Mi }
  limits: { memory: 256Mi }
volumeMounts:
  - { name: account, mountPath: /var/run/secrets/kubernetes.io/serviceaccount, readOnly: true }
{{- end }}
