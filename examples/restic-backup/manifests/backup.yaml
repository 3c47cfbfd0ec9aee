apiVersion: v1
kind: Namespace
metadata: { name: restic-backup }
---
apiVersion: v1
kind: PersistentVolumeClaim
metadata: { name: notes, namespace: restic-backup }
spec:
  accessModes: [ReadWriteOnce]
  resources: { requests: { storage: 1Gi } }
---
apiVersion: v1
kind: Secret
metadata: { name: restic, namespace: restic-backup }
stringData:
  RESTIC_PASSWORD: "${RESTIC_PASSWORD}"
---
apiVersion: v1
kind: ConfigMap
metadata: { name: restic, namespace: restic-backup }
data:
  RESTIC_REPOSITORY: "${REPOSITORY}"
---
# The application keeps its files in /volume/data. That folder exists only when it is complete.
apiVersion: v1
kind: ConfigMap
metadata: { name: backup, namespace: restic-backup }
data:
  restore.sh: |
    set -eu
    if [ -d /volume/data ]; then echo "the volume has its data"; exit; fi
    # This fails if the repository is unreachable or missing, or if the password is wrong. The
    # script never creates a repository, because a mistyped address would then look like a new site.
    # Without the timeout, restic would try an unreachable repository for 15 minutes in each Pod.
    timeout 60 restic --no-cache --no-lock cat config >/dev/null || { echo "the repository cannot be opened"; exit 1; }
    snapshots=$(restic --cache-dir /volume/cache --retry-lock 30m snapshots --json)
    case $snapshots in
      '[]' | null)
        echo "the repository has no snapshot, so this is a new site"
        mkdir /volume/data ;;
      *)
        # `latest` goes by the time of each snapshot, so one from a clock that was ahead would hide
        # all later work. Pods write these times in UTC.
        newest=$(printf %s "$snapshots" | grep -o '"time":"[^"]*' | cut -c 9-27 | sort | tail -n 1)
        if [ "$(echo "$newest" | tr -d 'T:-')" -gt "$(date -u +%Y%m%d%H%M%S)" ]; then
          echo "the snapshot of $newest is from the future: correct this machine's clock, or remove it with 'restic forget'"
          exit 1
        fi
        rm -rf /volume/restoring
        restic --cache-dir /volume/cache --retry-lock 30m restore latest --target /volume/restoring
        sync
        mv /volume/restoring/volume/data /volume/data
        rm -rf /volume/restoring ;;
    esac
  backup.sh: |
    set -eu
    # An empty volume must not become the newest snapshot.
    [ -d /volume/data ] || { echo "the data has not been restored yet"; exit 1; }
    # Without its cache, restic downloads all earlier snapshots and indexes each time. The backup
    # waits for the lock, because `restic forget --prune` may hold it.
    restic --cache-dir /volume/cache --retry-lock 30m backup --host site --tag "$1" /volume/data
---
apiVersion: batch/v1
kind: Job
metadata: { name: restore, namespace: restic-backup }
spec:
  backoffLimit: 2
  template:
    spec:
      restartPolicy: Never
      securityContext: { runAsNonRoot: true, runAsUser: 1000, runAsGroup: 1000, fsGroup: 1000 }
      containers:
        - name: restic
          image: restic/restic:0.18.0
          command: [sh, /scripts/restore.sh]
          envFrom: [{ secretRef: { name: restic } }, { configMapRef: { name: restic } }]
          volumeMounts: [{ name: volume, mountPath: /volume }, { name: scripts, mountPath: /scripts }]
      volumes:
        - { name: volume, persistentVolumeClaim: { claimName: notes } }
        - { name: scripts, configMap: { name: backup } }
---
# If this snapshot fails, the migration does not run, and the site stays on its version.
apiVersion: batch/v1
kind: Job
metadata: { name: snapshot, namespace: restic-backup }
spec:
  backoffLimit: 2
  template:
    spec:
      restartPolicy: Never
      securityContext: { runAsNonRoot: true, runAsUser: 1000, runAsGroup: 1000, fsGroup: 1000 }
      containers:
        - name: restic
          image: restic/restic:0.18.0
          command: [sh, /scripts/backup.sh, before-migration]
          envFrom: [{ secretRef: { name: restic } }, { configMapRef: { name: restic } }]
          volumeMounts: [{ name: volume, mountPath: /volume }, { name: scripts, mountPath: /scripts }]
      volumes:
        - { name: volume, persistentVolumeClaim: { claimName: notes } }
        - { name: scripts, configMap: { name: backup } }
---
apiVersion: batch/v1
kind: CronJob
metadata: { name: backup, namespace: restic-backup }
spec:
  schedule: "17 * * * *"
  concurrencyPolicy: Forbid
  jobTemplate:
    spec:
      backoffLimit: 2
      template:
        spec:
          restartPolicy: Never
          securityContext: { runAsNonRoot: true, runAsUser: 1000, runAsGroup: 1000, fsGroup: 1000 }
          containers:
            - name: restic
              image: restic/restic:0.18.0
              command: [sh, /scripts/backup.sh, hourly]
              envFrom: [{ secretRef: { name: restic } }, { configMapRef: { name: restic } }]
              volumeMounts: [{ name: volume, mountPath: /volume }, { name: scripts, mountPath: /scripts }]
          volumes:
            - { name: volume, persistentVolumeClaim: { claimName: notes } }
            - { name: scripts, configMap: { name: backup } }
