# Nothing to bring in: k3s fetches the chart at each site. A site without a network cannot install it, and
# its images are those that the chart names: the folder podinfo has the same application as a bundle.
kind: BundleSource/v1
name: k3s-helmchart
version: 1.0.0
content: { manifests: manifests }
scope: [{ sites: {} }]
# A site cannot see the health of what k3s installs, so it asks the application.
health:
  checks:
    - { name: podinfo, service: podinfo/podinfo, port: 9898, http: { path: /healthz } }
