{{- $config := include "skerry-hub.config" . | fromYaml }}
{{- $labelsLeader := and $config.store (not .Values.maintenance) }}
{{- $labelArguments := list "label-leader" "--port=9090" (print "--namespace=" .Release.Namespace) "--pod=$(POD_NAME)" (print .Release.Name "-0") (print .Release.Name "-1") }}
{{- $database := empty $config.store | ternary "SQLite" "PostgreSQL" }}
{{- $installed := lookup "apps/v1" "StatefulSet" .Release.Namespace .Release.Name }}
{{- $inUse := dig "metadata" "annotations" "skerry.dev/database" "none" $installed }}
{{- if not (has $inUse (list "none" $database)) }}
  {{- fail (printf "The fleet's data is in %s, but this hub.yaml uses %s. Set maintenance=true with the old hub.yaml, and migrate the data first. docs/hub/production.md has the commands." $inUse $database) }}
{{- end }}
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: {{ .Release.Name }}
  {{- include "skerry-hub.namespaceAndLabels" . | nindent 2 }}
  annotations:
    skerry.dev/database: {{ ternary "none" $database .Values.maintenance }}
spec:
  replicas: {{ if $config.store }}2{{ else }}1{{ end }}
  serviceName: {{ .Release.Name }}-monitoring
  # A Pod that cannot start must not block the other Pod, or the upgrade that repairs it.
  podManagementPolicy: Parallel
  persistentVolumeClaimRetentionPolicy: { whenDeleted: Retain, whenScaled: Retain }
  selector:
    matchLabels: {{- include "skerry-hub.selector" . | nindent 6 }}
  volumeClaimTemplates:
    - apiVersion: v1
      kind: PersistentVolumeClaim
      metadata: { name: data }
      spec:
        accessModes: [ReadWriteOnce]
        resources: { requests: { storage: {{ .Values.storage.size }} } }
        {{- with .Values.storage.className }}
        storageClassName: {{ quote . }}
        {{- end }}
  template:
    metadata:
      labels: {{- include "skerry-hub.selector" . | nindent 8 }}
      annotations:
        kubectl.kubernetes.io/default-container: hub
        # The hub reads hub.yaml only when it starts.
        checksum/config: {{ include "skerry-hub.config" . | sha256sum | quote }}
    spec:
      serviceAccountName: {{ .Release.Name }}
      automountServiceAccountToken: false
      enableServiceLinks: false
      securityContext:
        runAsNonRoot: true
        runAsUser: 65532
        runAsGroup: 65532
        fsGroup: 65532
        fsGroupChangePolicy: OnRootMismatch
        seccompProfile: { type: RuntimeDefault }
        sysctls: [{ name: net.ipv4.ip_unprivileged_port_start, value: "0" }]
      {{- range $key, $value := pick .Values "imagePullSecrets" "nodeSelector" "tolerations" }}
      {{- if $value }}
      {{ $key }}: {{- toYaml $value | nindent 8 }}
      {{- end }}
      {{- end }}
      affinity:
        podAntiAffinity:
          preferredDuringSchedulingIgnoredDuringExecution:
            {{- range list "kubernetes.io/hostname" "topology.kubernetes.io/zone" }}
            - weight: 100
              podAffinityTerm:
                topologyKey: {{ . }}
                labelSelector:
                  matchLabels: {{- include "skerry-hub.selector" $ | nindent 20 }}
            {{- end }}
      {{- if $labelsLeader }}
      initContainers:
        # A Pod that cannot set its label must not start, because it would lead without any site.
        - name: check-access
          args: {{ append $labelArguments "--check" | toJson }}
          {{- include "skerry-hub.labelContainer" . | nindent 10 }}
      {{- end }}
      containers:
        - name: hub
          {{- include "skerry-hub.container" . | nindent 10 }}
          ports:
            - { name: monitoring, containerPort: 9090 }
            {{- range $name, $listener := pick $config.tls "https" "mqtts" }}
            - { name: {{ $name }}, containerPort: {{ $listener.port }} }
            {{- end }}
          {{- if .Values.maintenance }}
          command: [sh, -c, "trap exit TERM; busybox sleep 365d & wait"]
          {{- else }}
          # A migration of SQLite can keep the hub from answering for a long time.
          startupProbe:
            httpGet: { path: /healthz, port: monitoring }
            periodSeconds: 2
            timeoutSeconds: 10
            failureThreshold: 1800
          livenessProbe:
            httpGet: { path: /livez, port: monitoring }
            periodSeconds: 30
            timeoutSeconds: 10
            failureThreshold: 5
          # The standby is ready too. Otherwise upgrades and drains would wait for it forever.
          readinessProbe:
            httpGet: { path: /healthz, port: monitoring }
            periodSeconds: 5
            timeoutSeconds: 10
          {{- end }}
          {{- with .Values.env }}
          env: {{- toYaml . | nindent 12 }}
          {{- end }}
          resources: {{- toYaml .Values.resources | nindent 12 }}
          volumeMounts:
            - { name: files, mountPath: /etc/skerry, readOnly: true }
            - { name: data, mountPath: {{ include "skerry-hub.dataDir" $config | quote }} }
            - { name: tmp, mountPath: /tmp }
        {{- if $labelsLeader }}
        - name: label-leader
          args: {{ toJson $labelArguments }}
          {{- include "skerry-hub.labelContainer" . | nindent 10 }}
        {{- end }}
      volumes:
        - { name: tmp, emptyDir: {} }
        - name: files
          projected:
            defaultMode: 288 # 0440
            # The last source wins, so a hub.yaml in the user's Secrets has no effect.
            sources:
              {{- range append .Values.secrets (print .Release.Name "-config") }}
              - secret: { name: {{ quote . }} }
              {{- end }}
        {{- if $labelsLeader }}
        - name: account
          projected:
            sources:
              - serviceAccountToken: { path: token }
              - configMap: { name: kube-root-ca.crt }
        {{- end }}
