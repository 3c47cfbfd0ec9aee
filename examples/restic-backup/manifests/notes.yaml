# A new machine runs the migration on restored data, so it must do no harm when it runs twice.
apiVersion: batch/v1
kind: Job
metadata: { name: migrate, namespace: restic-backup }
spec:
  backoffLimit: 2
  template:
    spec:
      restartPolicy: Never
      securityContext: { runAsNonRoot: true, runAsUser: 1000, runAsGroup: 1000, fsGroup: 1000 }
      containers:
        - name: migrate
          image: busybox:1.37.0
          command: [sh, -c, "echo 1 >/volume/data/schema"]
          volumeMounts: [{ name: volume, mountPath: /volume }]
      volumes: [{ name: volume, persistentVolumeClaim: { claimName: notes } }]
---
apiVersion: apps/v1
kind: Deployment
metadata: { name: notes, namespace: restic-backup }
spec:
  strategy: { type: Recreate }
  selector: { matchLabels: { app: notes } }
  template:
    metadata: { labels: { app: notes } }
    spec:
      securityContext: { runAsNonRoot: true, runAsUser: 1000, runAsGroup: 1000, fsGroup: 1000 }
      containers:
        - name: notes
          image: busybox:1.37.0
          command: [httpd, -f, -p, "8080", -h, /volume/data]
          readinessProbe: { tcpSocket: { port: 8080 } }
          # With `subPath: data`, the kubelet would create the folder before the restore.
          volumeMounts: [{ name: volume, mountPath: /volume }]
      volumes: [{ name: volume, persistentVolumeClaim: { claimName: notes } }]
