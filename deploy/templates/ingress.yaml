{{- $config := include "skerry-hub.config" . | fromYaml }}
{{- $class := include "skerry-hub.ingressClass" . }}
{{- if $class }}
{{- $annotations := deepCopy .Values.ingress.annotations }}
{{- $hosts := include "skerry-hub.hostNames" $config.tls | splitList " " | compact }}
{{- if not $hosts }}
  {{- fail "An Ingress routes by host name, but `tls.names` in hub.yaml has only IP addresses. Turn the Ingress off, or give the hub a DNS name." }}
{{- end }}
{{- if contains "traefik" $class }}
{{- $annotations = merge $annotations (dict "kubernetes.io/ingress.class" $class) }}
# Traefik passes TLS through only for this kind, and not for an Ingress.
apiVersion: traefik.io/v1alpha1
kind: IngressRouteTCP
metadata:
  name: {{ .Release.Name }}
  {{- include "skerry-hub.namespaceAndLabels" . | nindent 2 }}
  annotations: {{- toYaml $annotations | nindent 4 }}
spec:
  tls: { passthrough: true }
  routes:
    {{- range $hosts }}
    - match: HostSNI(`{{ . }}`)
      services: [{ name: {{ $.Release.Name }}, port: {{ $config.tls.https.port }} }]
    {{- end }}
{{- else }}
{{- if contains "nginx" $class }}
  {{- $annotations = merge $annotations (dict "nginx.ingress.kubernetes.io/ssl-passthrough" "true") }}
{{- else if not $annotations }}
  {{- fail (printf "The chart does not know how the class %s passes TLS through, and sites refuse any certificate but the hub's. Add your controller's annotation for TLS passthrough to `ingress.annotations`, or turn the Ingress off." $class) }}
{{- end }}
apiVersion: networking.k8s.io/v1
kind: Ingress
metadata:
  name: {{ .Release.Name }}
  {{- include "skerry-hub.namespaceAndLabels" . | nindent 2 }}
  annotations: {{- toYaml $annotations | nindent 4 }}
spec:
  ingressClassName: {{ quote $class }}
  rules:
    {{- range $hosts }}
    - host: {{ quote . }}
      http:
        paths:
          - path: /
            pathType: Prefix
            backend: { service: { name: {{ $.Release.Name }}, port: { number: {{ $config.tls.https.port }} } } }
    {{- end }}
{{- end }}
{{- end }}
