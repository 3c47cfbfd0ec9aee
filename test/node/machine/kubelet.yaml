apiVersion: kubelet.config.k8s.io/v1beta1
kind: KubeletConfiguration
# Signed by the CA of the cluster, as in k3s.
tlsCertFile: tls.crt
tlsPrivateKeyFile: tls.key
authentication: { x509: { clientCAFile: ca.crt } }
port: 21250
healthzPort: 0
cgroupDriver: cgroupfs
oomScoreAdj: 0
failSwapOn: false
volumePluginDir: /run/flex
clusterDNS: [10.43.0.10]
clusterDomain: cluster.local
# It is on by default from Kubernetes 1.35 on.
featureGates: { ImageVolume: true }
# As k3s sets them.
serializeImagePulls: false
evictionHard: { imagefs.available: 5%, nodefs.available: 5% }
evictionMinimumReclaim: { imagefs.available: 10%, nodefs.available: 10% }
# Shorter than the default of 5m, for tests.
evictionPressureTransitionPeriod: 10s
