# There is nothing to download. The bundle k3s-upgrade installs the controller that runs the Plan.
kind: BundleSource/v1
name: os-patch
version: 1.0.0
content: { manifests: manifests }
scope: [{ sites: {} }]
requires: [{ bundle: k3s-upgrade, atLeast: 1.0.0 }]
variables:
  # The site's time zone, which the rollout's window uses too. Without it, no node is patched.
  ZONE: { label: zone, default: unknown }
# A rollback would not remove the packages, but would run the Plan again. The Plan comes after this
# phase, so a site that has started it does not roll back: it is `stuck`, and the rollout pauses.
phases:
  - { name: account, objects: { kind: ServiceAccount }, noReturn: true }
floor: this
health:
  # All nodes of a site must be patched and rebooted within this time. A site that is installed by
  # day first waits for its night.
  deadline: 27h
