# helm pull kube-prometheus-stack --repo https://prometheus-community.github.io/helm-charts --version 88.5.3 \
#   --untar --untardir bundles/kube-prometheus-stack
kind: BundleSource/v1
name: kube-prometheus-stack
version: 1.0.0
content: { helm: kube-prometheus-stack, values: values.yaml, namespace: monitoring }
scope: [{ sites: {} }]
# The login of Grafana, as sops encrypted it: docs/bundles/secrets.md.
secrets: [secrets/grafana-admin.sops.yaml]
# The chart puts the configuration of Alertmanager into a Secret. As it comes it has no password: with
# one, write it as a sealed Secret and name that as alertmanager.alertmanagerSpec.configSecret.
plainSecrets: [monitoring/alertmanager-kube-prometheus-stack-alertmanager]
