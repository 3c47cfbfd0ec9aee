apiVersion: v1
kind: ServiceAccount
metadata: { name: shop-checks, namespace: shop-checks }
automountServiceAccountToken: false
