# Nothing to bring in: these manifests are all of it.
kind: BundleSource/v1
name: mosquitto
version: 1.0.0
content: { manifests: manifests }
scope: [{ sites: {} }]
# What `mosquitto_passwd` wrote, as sops encrypted it: docs/bundles/secrets.md.
secrets: [secrets/mosquitto-users.sops.yaml]
