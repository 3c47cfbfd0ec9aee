# The delegations of these bundles: copy the lines that you need into your root.yaml (docs/bundles/publish.md).
# A kind is named where `*` does not mean it: the cluster-wide ones and those that give power over the
# cluster. The latter take two signatures.
fleet: examples
keys: { ada: keys/ada.pub, bob: keys/bob.pub, hub: keys/hub.pub }
roles:
  root: { keys: [ada, bob], threshold: 2 }
  site: { keys: [ada], threshold: 1 }
  assign: { keys: [hub], threshold: 1 }
hubs: [{ url: "mqtts://hub.example.com", ca: "" }]
bundles:
  - pattern: cert-manager
    keys: [ada, bob]
    threshold: 2
    epoch: 1
    namespaces: [cert-manager, kube-system] # the Lease of its leader lies in kube-system
    kinds:
      - "*"
      - CustomResourceDefinition.apiextensions.k8s.io
      - ClusterIssuer.cert-manager.io
      - ClusterRole.rbac.authorization.k8s.io
      - ClusterRoleBinding.rbac.authorization.k8s.io
      - Role.rbac.authorization.k8s.io
      - RoleBinding.rbac.authorization.k8s.io
      - MutatingWebhookConfiguration.admissionregistration.k8s.io
      - ValidatingWebhookConfiguration.admissionregistration.k8s.io
  - pattern: flux-tree
    keys: [ada, bob]
    threshold: 1
    epoch: 1
    namespaces: [shop]
    kinds: ["*"]
  - pattern: home-assistant
    keys: [ada, bob]
    threshold: 1
    epoch: 1
    namespaces: [home-assistant]
    kinds: ["*"]
    podSecurity: privileged # hostNetwork
  - pattern: influxdb
    keys: [ada, bob]
    threshold: 1
    epoch: 1
    namespaces: [influxdb]
    kinds: ["*"]
  - pattern: ingress-nginx
    keys: [ada, bob]
    threshold: 2
    epoch: 1
    namespaces: [ingress-nginx]
    kinds:
      - "*"
      - IngressClass.networking.k8s.io
      - ClusterRole.rbac.authorization.k8s.io
      - ClusterRoleBinding.rbac.authorization.k8s.io
      - Role.rbac.authorization.k8s.io
      - RoleBinding.rbac.authorization.k8s.io
      - ValidatingWebhookConfiguration.admissionregistration.k8s.io
  - pattern: k3s-helmchart
    keys: [ada, bob]
    threshold: 2
    epoch: 1
    namespaces: [kube-system, podinfo]
    kinds: [HelmChart.helm.cattle.io] # installs anything, so it takes two signatures
  - pattern: k3s-upgrade
    keys: [ada, bob]
    threshold: 2
    epoch: 1
    namespaces: [system-upgrade]
    kinds:
      - "*"
      - Plan.upgrade.cattle.io # runs an image as root on each node
      - CustomResourceDefinition.apiextensions.k8s.io
      - ClusterRole.rbac.authorization.k8s.io
      - ClusterRoleBinding.rbac.authorization.k8s.io
      - Role.rbac.authorization.k8s.io
      - RoleBinding.rbac.authorization.k8s.io
    podSecurity: privileged # the controller reads the certificates of the node
  - pattern: kube-prometheus-stack
    keys: [ada, bob]
    threshold: 2
    epoch: 1
    namespaces: [monitoring, kube-system] # Services for the metrics of CoreDNS lie in kube-system
    kinds:
      - "*"
      - CustomResourceDefinition.apiextensions.k8s.io
      - ClusterRole.rbac.authorization.k8s.io
      - ClusterRoleBinding.rbac.authorization.k8s.io
      - Role.rbac.authorization.k8s.io
      - RoleBinding.rbac.authorization.k8s.io
    podSecurity: privileged # the node exporter reads the node
  - pattern: longhorn
    keys: [ada, bob]
    threshold: 2
    epoch: 1
    namespaces: [longhorn-system]
    kinds:
      - "*"
      - CustomResourceDefinition.apiextensions.k8s.io
      - PriorityClass.scheduling.k8s.io
      - ClusterRole.rbac.authorization.k8s.io
      - ClusterRoleBinding.rbac.authorization.k8s.io
      - Role.rbac.authorization.k8s.io
      - RoleBinding.rbac.authorization.k8s.io
    podSecurity: privileged # it mounts disks of the node
  - pattern: metrics-server
    keys: [ada, bob]
    threshold: 2
    epoch: 1
    namespaces: [kube-system]
    kinds:
      - "*"
      - APIService.apiregistration.k8s.io
      - ClusterRole.rbac.authorization.k8s.io
      - ClusterRoleBinding.rbac.authorization.k8s.io
      - RoleBinding.rbac.authorization.k8s.io
  - pattern: mosquitto
    keys: [ada, bob]
    threshold: 1
    epoch: 1
    namespaces: [mosquitto]
    kinds: ["*"]
  - pattern: node-red
    keys: [ada, bob]
    threshold: 1
    epoch: 1
    namespaces: [node-red]
    kinds: ["*"]
  - pattern: os-patch
    keys: [ada, bob]
    threshold: 2
    epoch: 1
    namespaces: [system-upgrade]
    kinds:
      - ServiceAccount
      - Plan.upgrade.cattle.io # runs an image as root on each node
    podSecurity: privileged # as for k3s-upgrade, which has the same namespace
  - pattern: podinfo
    keys: [ada, bob]
    threshold: 1
    epoch: 1
    namespaces: [podinfo]
    kinds: ["*"]
  - pattern: podinfo-production
    keys: [ada, bob]
    threshold: 1
    epoch: 1
    namespaces: [production]
    kinds: ["*"]
  - pattern: restic-backup
    keys: [ada, bob]
    threshold: 1
    epoch: 1
    namespaces: [restic-backup]
    kinds: ["*"]
  - pattern: shop-checks
    keys: [ada, bob]
    threshold: 1
    epoch: 1
    namespaces: [shop-checks]
    kinds: ["*"]
  - pattern: traefik
    keys: [ada, bob]
    threshold: 2
    epoch: 1
    namespaces: [traefik]
    kinds:
      - "*"
      - CustomResourceDefinition.apiextensions.k8s.io
      - IngressClass.networking.k8s.io
      - ClusterRole.rbac.authorization.k8s.io
      - ClusterRoleBinding.rbac.authorization.k8s.io
