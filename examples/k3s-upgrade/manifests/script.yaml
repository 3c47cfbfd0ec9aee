# Each Plan runs this script around the upgrade of its image. On its own, that upgrade fails on a
# node with a newer k3s, and skips minor versions on an old node.
apiVersion: v1
kind: ConfigMap
metadata: { name: k3s-upgrade, namespace: system-upgrade }
data:
  SCRIPT: |
    # Turns v1.34.3+k3s1 into 103400301.
    number() { echo "$1" | awk -F '[^0-9]+' '{ printf "%d%03d%03d%02d", $2, $3, $4, $NF }'; }
    target=$(number "$SYSTEM_UPGRADE_PLAN_LATEST_VERSION")
    after=$(number "$AFTER")
    if [ $((target / 100000 - after / 100000)) -gt 1 ]; then
      echo "a minor version is missing between $AFTER and $SYSTEM_UPGRADE_PLAN_LATEST_VERSION"
      exit 1
    fi
    while true; do
      # The API server is down while another Plan restarts k3s.
      nodes=$(/opt/k3s kubectl get nodes --no-headers) || nodes=
      own=$(echo "$nodes" | awk '$1 == ENVIRON["SYSTEM_UPGRADE_NODE_NAME"] { print $NF }')
      if [ -n "$own" ]; then
        [ "$(number "$own")" -lt "$target" ] || exit 0
        behind=
        for version in $(echo "$nodes" | awk '$3 ~ /control-plane/ { print $NF }'); do
          [ "$(number "$version")" -ge "$after" ] || behind=$version
        done
        [ -n "$behind" ] || exec /bin/upgrade.sh upgrade
        echo "waiting, because a server has $behind, and needs $AFTER first"
      fi
      sleep 30
    done
