apiVersion: batch/v1
kind: Job
metadata: { name: check-disk, namespace: shop-checks }
spec:
  template:
    spec:
      restartPolicy: Never
      serviceAccountName: shop-checks
      securityContext: { runAsNonRoot: true, runAsUser: 65534, seccompProfile: { type: RuntimeDefault } }
      containers:
        - name: check
          image: busybox:1.37.0
          securityContext: { allowPrivilegeEscalation: false, capabilities: { drop: [ALL] } }
          command: [sh, -ec]
          args:
            - |
              limit=$SKERRY_PARAM_MAX_PERCENT
              used=`df -P . | awk 'NR == 2 { print $5 + 0 }'`
              if ! error=`dd if=/dev/zero of=test bs=1M count=4 conv=fsync 2>&1`; then
                echo "failed: the disk is $used% full, and cannot be written: $error"
                exit 1
              fi
              if [ "$used" -gt "$limit" ]; then
                echo "failed: the disk is $used% full, which is more than $limit%"
                exit 1
              fi
              echo "ok: the disk can be written, and is at most $limit% full"
          workingDir: /disk
          volumeMounts: [{ name: disk, mountPath: /disk }]
      # An emptyDir is a folder on the kubelet's disk.
      volumes: [{ name: disk, emptyDir: {} }]
