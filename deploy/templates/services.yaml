{{- $config := include "skerry-hub.config" . | fromYaml }}
# Sites and people connect here. With two hubs, only the leader's Pod has the label.
apiVersion: v1
kind: Service
metadata:
  name: {{ .Release.Name }}
  {{- include "skerry-hub.namespaceAndLabels" . | nindent 2 }}
  {{- with .Values.service.annotations }}
  annotations: {{- toYaml . | nindent 4 }}
  {{- end }}
spec:
  type: {{ .Values.service.type | default (include "skerry-hub.ingressClass" . | empty | ternary "LoadBalancer" "ClusterIP") }}
  selector:
    {{- include "skerry-hub.selector" . | nindent 4 }}
    {{- if $config.store }}
    skerry.dev/leader: "true"
    {{- end }}
  ports:
    {{- range $name, $listener := pick $config.tls "https" "mqtts" }}
    - { name: {{ $name }}, port: {{ $listener.port }}, targetPort: {{ $name }} }
    {{- end }}
---
# Prometheus finds all hubs here. This port has no login, so it stays inside the cluster.
apiVersion: v1
kind: Service
metadata:
  name: {{ .Release.Name }}-monitoring
  {{- include "skerry-hub.namespaceAndLabels" . | nindent 2 }}
spec:
  clusterIP: None
  publishNotReadyAddresses: true
  selector: {{- include "skerry-hub.selector" . | nindent 4 }}
  ports: [{ name: monitoring, port: 9090, targetPort: monitoring }]
