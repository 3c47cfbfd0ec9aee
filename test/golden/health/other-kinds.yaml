# What an object says of itself, and how it is judged: healthy, progressing or failed, with the reason that is shown.
- case: a Service
  object:
    apiVersion: v1
    kind: Service
    spec: { type: ClusterIP }
    status: { loadBalancer: {} }
  is: healthy
- case: a Service that waits for its address
  object:
    apiVersion: v1
    kind: Service
    spec: { type: LoadBalancer }
    status: { loadBalancer: {} }
  is: progressing
  because: has no load balancer address; on k3s, another Service such as Traefik usually has its port, so choose another port; without a load balancer, use the type NodePort
- case: a Service that has its address
  object:
    apiVersion: v1
    kind: Service
    spec: { type: LoadBalancer }
    status: { loadBalancer: { ingress: [{ ip: 10.0.0.1 }] } }
  is: healthy
- case: a claim that is bound
  object:
    apiVersion: v1
    kind: PersistentVolumeClaim
    status: { phase: Bound }
  is: healthy
- case: "a claim that waits for its first consumer: by design, and it must not block that consumer"
  object:
    apiVersion: v1
    kind: PersistentVolumeClaim
    status: { phase: Pending }
  is: healthy
- case: a claim for which a volume is being made
  object:
    apiVersion: v1
    kind: PersistentVolumeClaim
    metadata: { annotations: { volume.kubernetes.io/storage-provisioner: rancher.io/local-path } }
    status: { phase: Pending }
  is: progressing
  because: its volume is not created yet
- case: a claim for which an older cluster makes a volume
  object:
    apiVersion: v1
    kind: PersistentVolumeClaim
    metadata: { annotations: { volume.beta.kubernetes.io/storage-provisioner: rancher.io/local-path } }
    status: { phase: Pending }
  is: progressing
  because: its volume is not created yet
- case: a claim without a phase
  object:
    apiVersion: v1
    kind: PersistentVolumeClaim
    status: {}
  is: progressing
  because: has no phase
- case: a claim whose volume is lost
  object:
    apiVersion: v1
    kind: PersistentVolumeClaim
    status: { phase: Lost }
  is: failed
  because: its volume is lost
- case: a Namespace
  object:
    apiVersion: v1
    kind: Namespace
    status: { phase: Active }
  is: healthy
- case: a Namespace that was just made
  object:
    apiVersion: v1
    kind: Namespace
    status: {}
  is: progressing
  because: is not Active
- case: a Namespace that goes away
  object:
    apiVersion: v1
    kind: Namespace
    status: { phase: Terminating }
  is: progressing
  because: is not Active
- case: "a ConfigMap has no status: there is nothing to wait for"
  object:
    apiVersion: v1
    kind: ConfigMap
    data: { a: b }
  is: healthy
- case: a ConfigMap on its way out
  object:
    apiVersion: v1
    kind: ConfigMap
    metadata: { deletionTimestamp: 2026-11-01T08:00:00Z }
  is: progressing
  because: is being deleted
- case: a definition that was just made
  object:
    apiVersion: apiextensions.k8s.io/v1
    kind: CustomResourceDefinition
  is: progressing
  because: is not Established
- case: a definition that is served
  object:
    apiVersion: apiextensions.k8s.io/v1
    kind: CustomResourceDefinition
    status: { conditions: [{ type: NamesAccepted, status: "True" }, { type: Established, status: "True" }] }
  is: healthy
- case: a definition that is accepted and not served yet
  object:
    apiVersion: apiextensions.k8s.io/v1
    kind: CustomResourceDefinition
    status: { conditions: [{ type: NamesAccepted, status: "True" }, { type: Established, status: "False", reason: Installing }] }
  is: progressing
  because: "is not Established: Installing"
- case: a definition that will not be served
  object:
    apiVersion: apiextensions.k8s.io/v1
    kind: CustomResourceDefinition
    status: { conditions: [{ type: NamesAccepted, status: "True" }, { type: Established, status: "False", reason: NotAccepted }] }
  is: failed
  because: "is not Established: NotAccepted"
- case: a definition whose names are taken
  object:
    apiVersion: apiextensions.k8s.io/v1
    kind: CustomResourceDefinition
    status: { conditions: [{ type: NamesAccepted, status: "False" }, { type: Established, status: "False" }] }
  is: failed
  because: its names belong to another definition
- case: a disruption budget is healthy whatever it counts
  object:
    apiVersion: policy/v1
    kind: PodDisruptionBudget
    status: { disruptionsAllowed: 0, conditions: [{ type: DisruptionAllowed, status: "False" }] }
  is: healthy
- case: a volume that nobody looked at
  object:
    apiVersion: v1
    kind: PersistentVolume
    status: { phase: Pending }
  is: progressing
  because: is not Available
- case: a volume that can be claimed
  object:
    apiVersion: v1
    kind: PersistentVolume
    status: { phase: Available }
  is: healthy
- case: a volume that is claimed
  object:
    apiVersion: v1
    kind: PersistentVolume
    status: { phase: Bound }
  is: healthy
- case: a volume whose claim is gone
  object:
    apiVersion: v1
    kind: PersistentVolume
    status: { phase: Released }
  is: healthy
- case: a volume that cannot be reclaimed
  object:
    apiVersion: v1
    kind: PersistentVolume
    status: { phase: Failed, message: hunter2 }
  is: failed
  because: cannot be reclaimed
- case: a disruption budget with a status of an older generation
  object:
    apiVersion: policy/v1
    kind: PodDisruptionBudget
    metadata: { generation: 2 }
    status: { observedGeneration: 1 }
  is: progressing
  because: its controller has processed generation 1 of 2
- case: "an Ingress: many controllers never write its address"
  object:
    apiVersion: networking.k8s.io/v1
    kind: Ingress
    status: { loadBalancer: {} }
  is: healthy
- case: "an autoscaler without metrics: what it scales is judged by itself"
  object:
    apiVersion: autoscaling/v2
    kind: HorizontalPodAutoscaler
    status: { currentReplicas: 1, desiredReplicas: 0, conditions: [{ type: ScalingActive, status: "False", reason: FailedGetResourceMetric }] }
  is: healthy
- case: an API service that was just made
  object:
    apiVersion: apiregistration.k8s.io/v1
    kind: APIService
  is: progressing
  because: is not Available
- case: an API service whose server does not answer
  object:
    apiVersion: apiregistration.k8s.io/v1
    kind: APIService
    status: { conditions: [{ type: Available, status: "False", reason: FailedDiscoveryCheck }] }
  is: progressing
  because: 'is not Available: FailedDiscoveryCheck'
- case: an API service that answers
  object:
    apiVersion: apiregistration.k8s.io/v1
    kind: APIService
    status: { conditions: [{ type: Available, status: "True", reason: Passed }] }
  is: healthy
- case: a signing request that waits for somebody
  object:
    apiVersion: certificates.k8s.io/v1
    kind: CertificateSigningRequest
  is: progressing
  because: is not approved
- case: a signing request that is approved
  object:
    apiVersion: certificates.k8s.io/v1
    kind: CertificateSigningRequest
    status: { conditions: [{ type: Approved, status: "True" }] }
  is: progressing
  because: has no certificate yet
- case: a signing request with its certificate
  object:
    apiVersion: certificates.k8s.io/v1
    kind: CertificateSigningRequest
    status: { certificate: LS0t, conditions: [{ type: Approved, status: "True" }] }
  is: healthy
- case: a signing request that is denied
  object:
    apiVersion: certificates.k8s.io/v1
    kind: CertificateSigningRequest
    status: { conditions: [{ type: Denied, status: "True", reason: NotYou }] }
  is: failed
  because: 'is Denied: NotYou'
- case: a signing request that its signer could not sign
  object:
    apiVersion: certificates.k8s.io/v1
    kind: CertificateSigningRequest
    status: { conditions: [{ type: Approved, status: "True" }, { type: Failed, status: "True", reason: SignerValidationFailure }] }
  is: failed
  because: 'is Failed: SignerValidationFailure'
