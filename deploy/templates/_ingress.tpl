{{/* Returns the class of the Ingress, or nothing if the hub has no Ingress. */}}
{{- define "skerry-hub.ingressClass" -}}
{{- if .Values.ingress.enabled }}
  {{- required "The value `ingress.className` is missing. `kubectl get ingressclass` lists the classes of your cluster." .Values.ingress.className }}
{{- else if and (kindIs "invalid" .Values.ingress.enabled) (include "skerry-hub.needsTraefikOfK3s" .) }}
  {{- .Values.ingress.className | default "traefik" }}
{{- end }}
{{- end }}

{{/*
The Traefik of k3s has port 443 on every node, so a second LoadBalancer for this port would never get
an address. If the hub's Service does have an address, the cluster has another load balancer.
*/}}
{{- define "skerry-hub.needsTraefikOfK3s" -}}
{{- $tls := (include "skerry-hub.config" . | fromYaml).tls }}
{{- $hasTraefik := and (contains "k3s" .Capabilities.KubeVersion.Version) (.Capabilities.APIVersions.Has "traefik.io/v1alpha1/IngressRouteTCP") }}
{{- $fits := and (eq (int $tls.https.port) 443) (not $tls.mqtts) (include "skerry-hub.hostNames" $tls) }}
{{- if and $hasTraefik $fits (not .Values.service.type) (not .Values.service.annotations) }}
  {{- if not (dig "status" "loadBalancer" "ingress" nil (lookup "v1" "Service" .Release.Namespace .Release.Name)) }}true{{ end }}
{{- end }}
{{- end }}

{{/* Takes `tls` of hub.yaml, and returns its names without IP addresses, separated by spaces. */}}
{{- define "skerry-hub.hostNames" -}}
{{- $hosts := list }}
{{- range .names }}
  {{- if not (regexMatch "^[0-9.]+$" .) }}{{ $hosts = append $hosts . }}{{ end }}
{{- end }}
{{- join " " $hosts }}
{{- end }}
