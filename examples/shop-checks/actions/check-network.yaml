apiVersion: batch/v1
kind: Job
metadata: { name: check-network, namespace: shop-checks }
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
              host=$SKERRY_PARAM_HOST port=$SKERRY_PARAM_PORT
              # The output has no times or addresses, so that sites with the same result form a group.
              if error=`timeout 30 nc -w 10 "$host" "$port" -e true 2>&1`; then
                echo "ok: $host accepts connections on port $port"
                exit 0
              fi
              case $error in
                *"bad address"*) echo "failed: DNS has no address for $host" ;;
                *) echo "failed: $host accepts no connection on port $port" ;;
              esac
              exit 1
