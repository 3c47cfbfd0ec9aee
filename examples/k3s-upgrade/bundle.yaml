# curl -fL --remote-name-all --output-dir bundles/k3s-upgrade/manifests \
#   https://github.com/rancher/system-upgrade-controller/releases/download/v0.20.1/{crd,system-upgrade-controller}.yaml
kind: BundleSource/v1
name: k3s-upgrade
version: 1.0.0
content: { manifests: manifests }
scope: [{ sites: {} }]
# k3s cannot be downgraded. The Plans come after these phases, so a site that has started them
# does not roll back: if they fail, it is `stuck`, and the rollout pauses.
phases:
  - { name: settings, objects: { apiVersion: v1 } }
  - { name: rights, objects: { apiVersion: rbac.authorization.k8s.io/v1 } }
  - { name: definition, objects: { kind: CustomResourceDefinition } }
  - { name: controller, objects: { kind: Deployment }, noReturn: true }
floor: this
health:
  # This covers all Plans and nodes of a site, with the downloads of the images.
  deadline: 2h
# The controller starts a failed Job again only when it is restarted: `skerry site restart`.
repair: { sites: {}, restart: true }
checks:
  # The image decides what is installed. With an old one, a Plan would complete without an upgrade.
  - cel: "object.kind != 'Plan' || object.spec.upgrade.image.contains(':' + object.spec.version + '@')"
    message: the tag of the image must be the version of the Plan
