# A server must not skip a minor version of Kubernetes, so each minor version has a Plan. A Plan
# waits until all servers have the version AFTER, which is that of the Plan before it, and until that
# Plan is Complete. It finds that Plan by its name, which must begin with `k3s-server-`. In the first
# Plan, AFTER is the oldest k3s that this bundle upgrades. Write `-` for the `+` of a version.
#
# k3s 1.34 has etcd 3.6, which is safe only after etcd 3.5.26. That came with v1.33.7+k3s3.
#
# The Plans neither cordon nor drain. Containers keep running while k3s restarts, and a failed Job
# would leave the only node of a site cordoned.
apiVersion: upgrade.cattle.io/v1
kind: Plan
metadata: { name: k3s-server-1-33, namespace: system-upgrade }
spec:
  version: v1.33.7-k3s3
  concurrency: 1
  nodeSelector:
    matchExpressions: [{ key: node-role.kubernetes.io/control-plane, operator: Exists }]
  tolerations: [{ operator: Exists }]
  serviceAccountName: system-upgrade
  jobActiveDeadlineSecs: 7200
  upgrade:
    image: rancher/k3s-upgrade:v1.33.7-k3s3
    envs: [{ name: AFTER, value: v1.32.0-k3s1 }]
    envFrom: [{ configMapRef: { name: k3s-upgrade } }]
    command: [sh, -ec, 'eval "$SCRIPT"']
---
apiVersion: upgrade.cattle.io/v1
kind: Plan
metadata: { name: k3s-server-1-34, namespace: system-upgrade }
spec:
  version: v1.34.3-k3s3
  concurrency: 1
  nodeSelector:
    matchExpressions: [{ key: node-role.kubernetes.io/control-plane, operator: Exists }]
  tolerations: [{ operator: Exists }]
  serviceAccountName: system-upgrade
  jobActiveDeadlineSecs: 7200
  upgrade:
    image: rancher/k3s-upgrade:v1.34.3-k3s3
    envs: [{ name: AFTER, value: v1.33.7-k3s3 }]
    envFrom: [{ configMapRef: { name: k3s-upgrade } }]
    command: [sh, -ec, 'eval "$SCRIPT"']
---
# The other nodes follow the servers in one step. At a site with one node, this Plan selects
# nothing, and is Complete at once.
apiVersion: upgrade.cattle.io/v1
kind: Plan
metadata: { name: k3s-agent, namespace: system-upgrade }
spec:
  version: v1.34.3-k3s3
  concurrency: 1
  nodeSelector:
    matchExpressions: [{ key: node-role.kubernetes.io/control-plane, operator: DoesNotExist }]
  tolerations: [{ operator: Exists }]
  serviceAccountName: system-upgrade
  jobActiveDeadlineSecs: 7200
  upgrade:
    image: rancher/k3s-upgrade:v1.34.3-k3s3
    envs: [{ name: AFTER, value: v1.34.3-k3s3 }]
    envFrom: [{ configMapRef: { name: k3s-upgrade } }]
    command: [sh, -ec, 'eval "$SCRIPT"']
