apiVersion: v1
kind: Service
metadata: { name: {{ .Values.fullnameOverride }} }
spec:
  selector: { app: postgres }
  ports: [{ name: postgres, port: 5432 }]
---
apiVersion: apps/v1
kind: StatefulSet
metadata: { name: {{ .Values.fullnameOverride }} }
spec:
  serviceName: {{ .Values.fullnameOverride }}
  selector: { matchLabels: { app: postgres } }
  template:
    metadata: { labels: { app: postgres } }
    spec:
      securityContext: { runAsUser: 999, runAsGroup: 999, fsGroup: 999 }
      containers:
        - name: postgres
          image: "{{ .Values.image.registry }}/postgres:{{ .Values.image.tag }}"
          env:
            - { name: PGDATA, value: /var/lib/postgresql/data/pg }
            - name: POSTGRES_PASSWORD
              valueFrom:
                secretKeyRef:
                  name: {{ .Values.settings.existingSecret }}
                  key: {{ .Values.settings.superuserPassword.secretKey }}
          startupProbe: {{ toJson .Values.customStartupProbe }}
          readinessProbe: { exec: { command: [pg_isready, -h, localhost] }, timeoutSeconds: 5 }
          volumeMounts:
            - { name: run, mountPath: /var/run }
            - { name: data, mountPath: /var/lib/postgresql/data }
      volumes: [{ name: run, emptyDir: {} }]
  volumeClaimTemplates:
    - metadata: { name: data }
      spec:
        accessModes: [ReadWriteOnce]
        resources: { requests: { storage: {{ .Values.storage.requestedSize }} } }
