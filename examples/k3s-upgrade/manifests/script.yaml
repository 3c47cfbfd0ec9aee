# Each Plan runs this script around the upgrade of its image. On its own, that upgrade fails on a
# node with a newer k3s, skips minor versions on an old node, and does not look at the result.
apiVersion: v1
kind: ConfigMap
metadata: { name: k3s-upgrade, namespace: system-upgrade }
data:
  SCRIPT: |
    # Turns v1.34.3+k3s1 into 103400301.
    number() { echo "$1" | awk -F '[^0-9]+' '{ printf "%d%03d%03d%02d", $2, $3, $4, $NF }'; }
    refuse() { echo "$1"; exit 1; }
    deployments_run() { /opt/k3s kubectl -n kube-system rollout status deployment --timeout=30s; }
    plans() {
      complete='.status.conditions[?(@.type=="Complete")].status'
      /opt/k3s kubectl -n system-upgrade get plans.upgrade.cattle.io --no-headers \
        -o "custom-columns=NAME:.metadata.name,WANTED:.spec.version,SEEN:.status.latestVersion,DONE:$complete"
    }
    # A server has its new version before its Plan has checked the result. A changed Plan is still
    # Complete for its old version, until the controller has seen it.
    earlier_plans_are_complete() {
      listed=$(plans) || return 1
      for open in $(echo "$listed" | awk '$1 ~ /^k3s-server-/ && ($2 != $3 || $4 != "True") { print $2 }'); do
        [ "$(number "$open")" -gt "$after" ] || return 1
      done
    }
    version=$SYSTEM_UPGRADE_PLAN_LATEST_VERSION
    target=$(number "$version")
    after=$(number "$AFTER")
    if [ $((target / 100000 - after / 100000)) -gt 1 ]; then
      refuse "a minor version is missing between $AFTER and $version"
    fi
    if [ "$target" -ge 103400000 ] && [ "$after" -lt 103300703 ]; then
      refuse "$version has etcd 3.6, so the Plan before it must have at least v1.33.7-k3s3"
    fi
    upgraded= good=0
    while true; do
      # The API server is down while a Plan restarts k3s.
      nodes=$(/opt/k3s kubectl get nodes --no-headers) || nodes=
      own=$(echo "$nodes" | awk '$1 == ENVIRON["SYSTEM_UPGRADE_NODE_NAME"] { print $NF }')
      behind=
      for server in $(echo "$nodes" | awk '$3 ~ /control-plane/ { print $NF }'); do
        [ "$(number "$server")" -ge "$after" ] || behind=$server
      done
      if [ -z "$own" ]; then
        good=0
      elif [ "$(number "$own")" -gt "$target" ]; then
        exit 0
      elif [ "$(number "$own")" -eq "$target" ]; then
        # A new k3s replaces CoreDNS and Traefik only after its start, so one look is too few.
        if deployments_run; then good=$((good + 1)); else good=0; fi
        [ "$good" -lt 3 ] || exit 0
      elif [ "$target" -ge 103500000 ] && [ ! -e /host/sys/fs/cgroup/cgroup.controllers ]; then
        refuse "$version would not start, because this machine has no cgroup v2; upgrade its operating system"
      elif [ -n "$behind" ]; then
        echo "waiting, because a server has $behind, and needs $AFTER first"
      elif ! earlier_plans_are_complete; then
        echo "waiting, because the Plan for $AFTER or an earlier one is not Complete"
      elif [ -z "$upgraded" ] && deployments_run; then
        /bin/upgrade.sh upgrade
        upgraded=yes
      fi
      sleep 30
    done
---
# The script waits for the Deployments of k3s, which the controller's own roles do not cover.
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata: { name: k3s-upgrade }
rules: [{ apiGroups: [apps], resources: [deployments], verbs: [get, list, watch] }]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata: { name: k3s-upgrade }
roleRef: { apiGroup: rbac.authorization.k8s.io, kind: ClusterRole, name: k3s-upgrade }
subjects: [{ kind: ServiceAccount, name: system-upgrade, namespace: system-upgrade }]
