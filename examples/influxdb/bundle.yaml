# helm pull influxdb2 --repo https://helm.influxdata.com --version 2.1.2 --untar --untardir bundles/influxdb
kind: BundleSource/v1
name: influxdb
version: 1.0.0
content: { helm: influxdb2, values: values.yaml, namespace: influxdb }
scope: [{ sites: {} }]
# admin-password and admin-token, as sops encrypted them: docs/bundles/secrets.md.
secrets: [secrets/influxdb-admin.sops.yaml]
