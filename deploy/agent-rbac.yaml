# The least rights of a site's agent, written by `skerry-agent rbac` from root 1 of shops.
# A Role needs its namespace, so the namespaces are created here. This removes labels that you set on them with `kubectl apply`: apply your own file again afterwards.
apiVersion: v1
kind: Namespace
metadata: { name: shop }
---
apiVersion: v1
kind: Namespace
metadata: { name: skerry-system, labels: { pod-security.kubernetes.io/enforce: privileged } }
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata: { name: skerry-agent }
rules:
  - apiGroups: [""]
    resources: [nodes]
    verbs: [get, list, watch]
  - apiGroups: [""]
    resources: [nodes/stats]
    verbs: [get]
  - apiGroups: [""]
    resources: [namespaces]
    verbs: [list, watch]
  - apiGroups: [""]
    resources: [namespaces]
    resourceNames: [shop]
    verbs: [get, create, patch, delete]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata: { name: skerry-agent }
roleRef: { apiGroup: rbac.authorization.k8s.io, kind: ClusterRole, name: skerry-agent }
subjects: [{ kind: ServiceAccount, name: skerry-agent, namespace: skerry-system }]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata: { name: skerry-agent, namespace: shop }
rules:
  - apiGroups: [""]
    resources: [configmaps, pods, secrets, serviceaccounts, services]
    verbs: [get, list, watch, create, patch, delete]
  - apiGroups: [apps]
    resources: [deployments]
    verbs: [get, list, watch, create, patch, delete]
  - apiGroups: [batch]
    resources: [jobs]
    verbs: [get, list, watch, create, patch, delete]
  - apiGroups: [""]
    resources: [configmaps]
    verbs: [create, patch]
  - apiGroups: [""]
    resources: [pods/log]
    verbs: [get]
  - apiGroups: [""]
    resources: [events, resourcequotas]
    verbs: [list]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata: { name: skerry-agent, namespace: shop }
roleRef: { apiGroup: rbac.authorization.k8s.io, kind: Role, name: skerry-agent }
subjects: [{ kind: ServiceAccount, name: skerry-agent, namespace: skerry-system }]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata: { name: skerry-agent, namespace: skerry-system }
rules:
  - apiGroups: [""]
    resources: [secrets]
    resourceNames: [skerry-site]
    verbs: [get, list, watch, create, patch]
  - apiGroups: [coordination.k8s.io]
    resources: [leases]
    resourceNames: [skerry-hold]
    verbs: [get, list, watch]
  - apiGroups: [coordination.k8s.io]
    resources: [leases]
    resourceNames: [skerry-agent]
    verbs: [get, create, patch]
  - apiGroups: [coordination.k8s.io]
    resources: [leases]
    verbs: [list, watch]
  - apiGroups: [coordination.k8s.io]
    resources: [leases]
    resourceNames: [skerry-trials]
    verbs: [get, create, patch]
  - apiGroups: [apps]
    resources: [deployments]
    verbs: [get]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata: { name: skerry-agent, namespace: skerry-system }
roleRef: { apiGroup: rbac.authorization.k8s.io, kind: Role, name: skerry-agent }
subjects: [{ kind: ServiceAccount, name: skerry-agent, namespace: skerry-system }]
