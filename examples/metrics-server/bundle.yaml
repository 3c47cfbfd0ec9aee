# helm pull metrics-server --repo https://kubernetes-sigs.github.io/metrics-server --version 3.13.1 --untar --untardir bundles/metrics-server
kind: BundleSource/v1
name: metrics-server
version: 1.0.0
content: { helm: metrics-server, namespace: kube-system }
scope: [{ sites: {} }]
