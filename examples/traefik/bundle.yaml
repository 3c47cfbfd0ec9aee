# helm pull traefik --repo https://traefik.github.io/charts --version 41.3.0 --untar --untardir bundles/traefik
kind: BundleSource/v1
name: traefik
version: 1.0.0
content: { helm: traefik, values: values.yaml, namespace: traefik }
scope: [{ sites: {} }]
# A site rolls back if it no longer reaches the hub after an update.
health: { checks: [{ name: link, hub: {} }] }
