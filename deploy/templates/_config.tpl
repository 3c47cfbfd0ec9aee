{{/* Returns the text of hub.yaml with the chart's own keys. Fails if it cannot work in a Pod. */}}
{{- define "skerry-hub.config" -}}
{{- $text := required "The value `config` is missing. Add --set-file config=FOLDER/hub.yaml, with the hub's folder from `skerry init`." .Values.config }}
{{- $config := fromYaml $text }}
{{- if not (and $config.fleet $config.dataDir) }}
  {{- fail (printf "The value `config` is not the text of a hub.yaml (%s). Give the file with --set-file, not with --set." ($config.Error | default "it needs `fleet` and `dataDir`")) }}
{{- end }}
{{- if not (and (($config.tls).https).port ($config.tls).names) }}
  {{- fail "hub.yaml needs `tls.names` and `tls.https.port`, because the chart publishes only ports with TLS." }}
{{- end }}
{{- range $name, $listener := pick $config.tls "https" "mqtts" }}
  {{- if not (has ($listener.host | default "::") (list "::" "0.0.0.0")) }}
    {{- fail (printf "The Service cannot reach a hub that listens on %s. Remove `tls.%s.host` from hub.yaml." $listener.host $name) }}
  {{- end }}
{{- end }}
{{- range list $config.tls.https $config.tls.mqtts $config.http $config.mqtt | compact }}
  {{- if eq (int .port) 9090 }}
    {{- fail "The chart uses port 9090 for probes and metrics. Choose another port in hub.yaml." }}
  {{- end }}
{{- end }}
{{- if hasPrefix (printf "%s/" (include "skerry-hub.dataDir" $config)) "/etc/skerry/" }}
  {{- fail "The volume in `dataDir` would hide the hub's files. Set `dataDir: data` in hub.yaml." }}
{{- end }}
{{- if and $config.store (not $config.tls.certFile) }}
  {{- fail "Each of the two hubs would create its own certificate, and sites would refuse one of them. Set `tls.certFile` and `tls.keyFile` in hub.yaml." }}
{{- end }}
{{- range keys (pick $config "monitoring" "leaderUrl") }}
  {{- fail (printf "The chart sets `%s` itself. Remove this key from hub.yaml." .) }}
{{- end }}
{{- /* The text is only extended, so that the hub's errors name the lines of the user's file. */}}
{{- $text = printf "%s\nmonitoring: { host: \"::\", port: 9090 }\n" (trimSuffix "\n" $text) }}
{{- if $config.store }}
  {{- $text = printf "%sleaderUrl: https://%s.%s.svc:%d\n" $text .Release.Name .Release.Namespace (int $config.tls.https.port) }}
{{- end }}
{{- if not (fromYaml $text).monitoring }}
  {{- fail "The chart cannot add its keys to hub.yaml. Write one YAML document, with each top-level key at the start of a line." }}
{{- end }}
{{- $text }}
{{- end }}

{{/* Takes the parsed hub.yaml, whose paths are relative to its own folder. */}}
{{- define "skerry-hub.dataDir" -}}
{{ isAbs .dataDir | ternary .dataDir (printf "/etc/skerry/%s" .dataDir) | clean }}
{{- end }}
