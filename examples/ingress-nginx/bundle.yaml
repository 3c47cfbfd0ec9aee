# helm pull ingress-nginx --repo https://kubernetes.github.io/ingress-nginx --version 4.15.1 --untar --untardir bundles/ingress-nginx
kind: BundleSource/v1
name: ingress-nginx
version: 1.0.0
# Start k3s with `--disable traefik`, because its own Traefik takes the ports 80 and 443.
content: { helm: ingress-nginx, values: values.yaml, namespace: ingress-nginx }
scope: [{ sites: {} }]
requires: [{ bundle: cert-manager, atLeast: 1.0.0 }]
# A site rolls back if it no longer reaches the hub after an update.
health: { checks: [{ name: link, hub: {} }] }
