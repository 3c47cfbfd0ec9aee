# helm pull cert-manager --repo https://charts.jetstack.io --version v1.21.1 --untar --untardir bundles/cert-manager
kind: BundleSource/v1
name: cert-manager
version: 1.0.0
content: { helm: cert-manager, values: values.yaml, namespace: cert-manager }
scope: [{ sites: {} }]
