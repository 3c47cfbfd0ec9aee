# The till writes a random receipt into each empty volume, and answers with its greeting and these.
apiVersion: apps/v1
kind: Deployment
metadata: { name: {{ .Release.Name }}, namespace: {{ .Release.Namespace }} }
spec:
  selector: { matchLabels: { app: {{ .Release.Name }} } }
  template:
    metadata: { labels: { app: {{ .Release.Name }} } }
    spec:
      terminationGracePeriodSeconds: 1
      containers:
        - name: till
          image: {{ required "the till needs an image" .Values.image | quote }}
          command: [sh, -ec]
          args:
            - |
              for folder in {{ join " " .Values.claims }}; do
                [ -s /volumes/$folder/receipt ] || cat /proc/sys/kernel/random/uuid >/volumes/$folder/receipt
              done
              echo {{ .Values.greeting }} `cat /volumes/*/receipt` >/www/index.html
              exec httpd -f -p 8080 -h /www
          volumeMounts:
            {{- range .Values.claims }}
            - { name: {{ . }}, mountPath: /volumes/{{ . }} }
            {{- end }}
      volumes:
        {{- range .Values.claims }}
        - { name: {{ . }}, persistentVolumeClaim: { claimName: {{ $.Release.Name }}-{{ . }} } }
        {{- end }}
---
apiVersion: v1
kind: Service
metadata: { name: {{ .Release.Name }}, namespace: {{ .Release.Namespace }} }
spec:
  selector: { app: {{ .Release.Name }} }
  ports: [{ port: {{ .Values.port }}, targetPort: 8080 }]
{{- range .Values.claims }}
---
apiVersion: v1
kind: PersistentVolumeClaim
metadata: { name: {{ $.Release.Name }}-{{ . }}, namespace: {{ $.Release.Namespace }} }
spec: { accessModes: [ReadWriteOnce], resources: { requests: { storage: 1Mi } } }
{{- end }}
