# The settings of local-path-provisioner, with the folder and the image of this node.
apiVersion: v1
kind: ServiceAccount
metadata: { name: local-path, namespace: kube-system }
---
apiVersion: v1
kind: ConfigMap
metadata: { name: local-path-config, namespace: kube-system }
data:
  config.json: '{ "nodePathMap": [{ "node": "DEFAULT_PATH_FOR_NON_LISTED_NODES", "paths": ["/var/lib/volumes"] }] }'
  setup: mkdir -p -m 777 "$VOL_DIR"
  teardown: rm -rf "$VOL_DIR"
  helperPod.yaml: |
    apiVersion: v1
    kind: Pod
    metadata: { name: helper-pod }
    spec:
      containers: [{ name: helper-pod, image: "registry.wan.test:21500/base:1" }]
