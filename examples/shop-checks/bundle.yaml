# There is nothing to download. The actions need only busybox, and no privileges.
kind: BundleSource/v1
name: shop-checks
version: 1.0.0
content: { manifests: manifests }
scope: [{ sites: {} }]
actions:
  check-network:
    description: Looks up a host, and connects to one of its ports.
    job: actions/check-network.yaml
    sites: {}
    timeout: 2m
    minInterval: 10s
    maxPerDay: 50
    parameters:
      # Operators can probe every host and port that these patterns allow, so narrow them down.
      HOST: { pattern: "^[a-z0-9.-]{1,253}$" }
      PORT: { pattern: "^[0-9]{1,5}$", default: "443" }
  check-disk:
    description: Checks that the node's disk has space, and can be written.
    job: actions/check-disk.yaml
    sites: {}
    timeout: 2m
    minInterval: 10s
    maxPerDay: 50
    parameters:
      MAX_PERCENT: { pattern: "^[0-9]{1,3}$", default: "85" }
