# What an object says of itself, and how it is judged: healthy, progressing or failed, with the reason that is shown.
- case: a Deployment that its controller has not seen
  object:
    apiVersion: apps/v1
    kind: Deployment
    spec: { replicas: 1 }
  is: progressing
  because: its controller has not processed it yet
- case: a Deployment with a status of an older generation, however good
  object:
    apiVersion: apps/v1
    kind: Deployment
    metadata: { generation: 2 }
    spec: { replicas: 3 }
    status: { observedGeneration: 1, replicas: 3, updatedReplicas: 3, readyReplicas: 3, availableReplicas: 3, conditions: [{ type: Available, status: "True" }, { type: Progressing, status: "True", reason: NewReplicaSetAvailable }] }
  is: progressing
  because: its controller has processed generation 1 of 2
- case: a Deployment that is done
  object:
    apiVersion: apps/v1
    kind: Deployment
    metadata: { generation: 1 }
    spec: { replicas: 3 }
    status: { observedGeneration: 1, replicas: 3, updatedReplicas: 3, readyReplicas: 3, availableReplicas: 3, conditions: [{ type: Available, status: "True" }, { type: Progressing, status: "True", reason: NewReplicaSetAvailable }] }
  is: healthy
- case: a Deployment without replicas in its spec wants one
  object:
    apiVersion: apps/v1
    kind: Deployment
    metadata: { generation: 1 }
    spec: {}
    status: { observedGeneration: 1, replicas: 1, updatedReplicas: 1, readyReplicas: 1, availableReplicas: 1, conditions: [{ type: Available, status: "True" }, { type: Progressing, status: "True", reason: NewReplicaSetAvailable }] }
  is: healthy
- case: a Deployment of none
  object:
    apiVersion: apps/v1
    kind: Deployment
    metadata: { generation: 1 }
    spec: { replicas: 0, progressDeadlineSeconds: 600 }
    status: { observedGeneration: 1, conditions: [{ type: Available, status: "True" }, { type: Progressing, status: "True", reason: NewReplicaSetAvailable }] }
  is: healthy
- case: a Deployment that starts its new pods
  object:
    apiVersion: apps/v1
    kind: Deployment
    metadata: { generation: 1 }
    spec: { replicas: 3 }
    status: { observedGeneration: 1, replicas: 3, updatedReplicas: 1, readyReplicas: 3, availableReplicas: 3, conditions: [{ type: Available, status: "True" }, { type: Progressing, status: "True", reason: NewReplicaSetAvailable }] }
  is: progressing
  because: 1 of 3 replicas are updated
- case: a Deployment whose old pods linger
  object:
    apiVersion: apps/v1
    kind: Deployment
    metadata: { generation: 1 }
    spec: { replicas: 3 }
    status: { observedGeneration: 1, replicas: 4, updatedReplicas: 3, readyReplicas: 3, availableReplicas: 3, conditions: [{ type: Available, status: "True" }, { type: Progressing, status: "True", reason: NewReplicaSetAvailable }] }
  is: progressing
  because: 1 old replicas still exist
- case: a Deployment whose pods are not ready
  object:
    apiVersion: apps/v1
    kind: Deployment
    metadata: { generation: 1 }
    spec: { replicas: 3 }
    status: { observedGeneration: 1, replicas: 3, updatedReplicas: 3, readyReplicas: 2, availableReplicas: 3, conditions: [{ type: Available, status: "True" }, { type: Progressing, status: "True", reason: NewReplicaSetAvailable }] }
  is: progressing
  because: 2 of 3 replicas are ready
- case: a Deployment whose pods are not ready for long enough
  object:
    apiVersion: apps/v1
    kind: Deployment
    metadata: { generation: 1 }
    spec: { replicas: 3 }
    status: { observedGeneration: 1, replicas: 3, updatedReplicas: 3, readyReplicas: 3, conditions: [{ type: Available, status: "True" }, { type: Progressing, status: "True", reason: NewReplicaSetAvailable }] }
  is: progressing
  because: 0 of 3 replicas are available
- case: a Deployment that is not Available
  object:
    apiVersion: apps/v1
    kind: Deployment
    metadata: { generation: 1 }
    spec: { replicas: 3 }
    status: { observedGeneration: 1, replicas: 3, updatedReplicas: 3, readyReplicas: 3, availableReplicas: 3, conditions: [{ type: Available, status: "False" }] }
  is: progressing
  because: is not Available
- case: a Deployment without conditions
  object:
    apiVersion: apps/v1
    kind: Deployment
    metadata: { generation: 1 }
    spec: { replicas: 3 }
    status: { observedGeneration: 1, replicas: 3, updatedReplicas: 3, readyReplicas: 3, availableReplicas: 3 }
  is: progressing
  because: is not Available
- case: "a Deployment that is stuck: its progress deadline is over"
  object:
    apiVersion: apps/v1
    kind: Deployment
    metadata: { generation: 1 }
    spec: { replicas: 3 }
    status: { observedGeneration: 1, replicas: 3, updatedReplicas: 3, readyReplicas: 0, availableReplicas: 3, conditions: [{ type: Progressing, status: "False", reason: ProgressDeadlineExceeded }] }
  is: failed
  because: its progress deadline is exceeded
- case: a Deployment that was stuck before the change it has not seen yet
  object:
    apiVersion: apps/v1
    kind: Deployment
    metadata: { generation: 2 }
    spec: { replicas: 3 }
    status: { observedGeneration: 1, replicas: 3, updatedReplicas: 3, readyReplicas: 3, availableReplicas: 3, conditions: [{ type: Progressing, status: "False", reason: ProgressDeadlineExceeded }] }
  is: progressing
  because: its controller has processed generation 1 of 2
- case: a Deployment whose rollout is not complete, though its counts are
  object:
    apiVersion: apps/v1
    kind: Deployment
    spec: { replicas: 3, progressDeadlineSeconds: 600 }
    status: { observedGeneration: 1, replicas: 3, updatedReplicas: 3, readyReplicas: 3, availableReplicas: 3, conditions: [{ type: Available, status: "True" }, { type: Progressing, status: "True", reason: ReplicaSetUpdated }] }
  is: progressing
  because: 'its rollout is not complete: ReplicaSetUpdated'
- case: a Deployment whose controller says nothing of its rollout, though it has a deadline
  object:
    apiVersion: apps/v1
    kind: Deployment
    spec: { replicas: 3, progressDeadlineSeconds: 600 }
    status: { observedGeneration: 1, replicas: 3, updatedReplicas: 3, readyReplicas: 3, availableReplicas: 3, conditions: [{ type: Available, status: "True" }] }
  is: progressing
  because: its rollout is not complete
- case: a Deployment without a deadline, of which no progress is told
  object:
    apiVersion: apps/v1
    kind: Deployment
    spec: { replicas: 3, progressDeadlineSeconds: 2147483647 }
    status: { observedGeneration: 1, replicas: 3, updatedReplicas: 3, readyReplicas: 3, availableReplicas: 3, conditions: [{ type: Available, status: "True" }] }
  is: healthy
- case: a Deployment with more pods than it wants
  object:
    apiVersion: apps/v1
    kind: Deployment
    spec: { replicas: 3 }
    status: { observedGeneration: 1, replicas: 5, updatedReplicas: 5, readyReplicas: 5, availableReplicas: 5, conditions: [{ type: Available, status: "True" }] }
  is: progressing
  because: 2 extra replicas still exist
- case: "a Deployment that is paused: its newest template does not run"
  object:
    apiVersion: apps/v1
    kind: Deployment
    spec: { replicas: 3, paused: true }
    status: { observedGeneration: 1, replicas: 3, updatedReplicas: 3, readyReplicas: 3, availableReplicas: 3, conditions: [{ type: Available, status: "True" }, { type: Progressing, status: Unknown, reason: DeploymentPaused }] }
  is: progressing
  because: is paused
- case: "a Deployment with a status from before a restore: of a generation that is not there yet"
  object:
    apiVersion: apps/v1
    kind: Deployment
    metadata: { generation: 3 }
    spec: { replicas: 3 }
    status: { observedGeneration: 7, replicas: 3, updatedReplicas: 3, readyReplicas: 3, availableReplicas: 3, conditions: [{ type: Available, status: "True" }] }
  is: progressing
  because: its controller has processed generation 7 of 3
- case: a Deployment whose operator calls it Stalled
  object:
    apiVersion: apps/v1
    kind: Deployment
    spec: { replicas: 3 }
    status: { observedGeneration: 1, replicas: 3, updatedReplicas: 3, readyReplicas: 3, availableReplicas: 3, conditions: [{ type: Available, status: "True" }, { type: Stalled, status: "True", reason: Broken }] }
  is: failed
  because: 'is Stalled: Broken'
- case: a Deployment whose operator still works on it
  object:
    apiVersion: apps/v1
    kind: Deployment
    spec: { replicas: 3 }
    status: { observedGeneration: 1, replicas: 3, updatedReplicas: 3, readyReplicas: 3, availableReplicas: 3, conditions: [{ type: Available, status: "True" }, { type: Reconciling, status: "True" }] }
  is: progressing
  because: is Reconciling
- case: a Deployment on its way out
  object:
    apiVersion: apps/v1
    kind: Deployment
    metadata: { generation: 1, deletionTimestamp: 2026-11-01T08:00:00Z }
    spec: { replicas: 3 }
    status: { observedGeneration: 1, replicas: 3, updatedReplicas: 3, readyReplicas: 3, availableReplicas: 3, conditions: [{ type: Available, status: "True" }, { type: Progressing, status: "True", reason: NewReplicaSetAvailable }] }
  is: progressing
  because: is being deleted
- case: a Deployment of another group is no Deployment
  object:
    apiVersion: example.com/v1
    kind: Deployment
    spec: { replicas: 3 }
  is: healthy
- case: a StatefulSet that its controller has not seen
  object:
    apiVersion: apps/v1
    kind: StatefulSet
    spec: { replicas: 3 }
    status: {}
  is: progressing
  because: its controller has not processed it yet
- case: a StatefulSet that is done
  object:
    apiVersion: apps/v1
    kind: StatefulSet
    spec: { replicas: 3 }
    status: { observedGeneration: 1, replicas: 3, readyReplicas: 3, updatedReplicas: 3, currentRevision: b, updateRevision: b }
  is: healthy
- case: a StatefulSet whose pods are not ready
  object:
    apiVersion: apps/v1
    kind: StatefulSet
    spec: { replicas: 3 }
    status: { observedGeneration: 1, replicas: 3, readyReplicas: 1, updatedReplicas: 3, currentRevision: b, updateRevision: b }
  is: progressing
  because: 1 of 3 replicas are ready
- case: a StatefulSet half-way
  object:
    apiVersion: apps/v1
    kind: StatefulSet
    spec: { replicas: 3 }
    status: { observedGeneration: 1, replicas: 3, readyReplicas: 3, updatedReplicas: 2, currentRevision: a, updateRevision: b }
  is: progressing
  because: 2 of 3 replicas are updated
- case: a StatefulSet whose revisions differ
  object:
    apiVersion: apps/v1
    kind: StatefulSet
    spec: { replicas: 3 }
    status: { observedGeneration: 1, replicas: 3, readyReplicas: 3, updatedReplicas: 3, currentRevision: a, updateRevision: b }
  is: progressing
  because: its pods have different revisions
- case: a StatefulSet that stops at its partition
  object:
    apiVersion: apps/v1
    kind: StatefulSet
    spec: { replicas: 3, updateStrategy: { rollingUpdate: { partition: 2 } } }
    status: { observedGeneration: 1, replicas: 3, readyReplicas: 3, updatedReplicas: 1, currentRevision: a, updateRevision: b }
  is: healthy
- case: a StatefulSet before its partition
  object:
    apiVersion: apps/v1
    kind: StatefulSet
    spec: { replicas: 3, updateStrategy: { rollingUpdate: { partition: 1 } } }
    status: { observedGeneration: 1, replicas: 3, readyReplicas: 3, updatedReplicas: 1, currentRevision: a, updateRevision: b }
  is: progressing
  because: 1 of 2 replicas are updated
- case: a StatefulSet that is updated by hand
  object:
    apiVersion: apps/v1
    kind: StatefulSet
    spec: { replicas: 3, updateStrategy: { type: OnDelete } }
    status: { observedGeneration: 1, replicas: 3, readyReplicas: 3, updatedReplicas: 0, currentRevision: a, updateRevision: b }
  is: healthy
- case: a StatefulSet that is updated by hand, whose pods are not ready
  object:
    apiVersion: apps/v1
    kind: StatefulSet
    spec: { replicas: 3, updateStrategy: { type: OnDelete } }
    status: { observedGeneration: 1, replicas: 3, readyReplicas: 2, updatedReplicas: 0, currentRevision: a, updateRevision: b }
  is: progressing
  because: 2 of 3 replicas are ready
- case: a StatefulSet with more pods than it wants
  object:
    apiVersion: apps/v1
    kind: StatefulSet
    spec: { replicas: 3 }
    status: { observedGeneration: 1, replicas: 8, readyReplicas: 8, updatedReplicas: 8, currentRevision: b, updateRevision: b }
  is: progressing
  because: 5 extra replicas still exist
- case: a StatefulSet whose pods are not ready for long enough
  object:
    apiVersion: apps/v1
    kind: StatefulSet
    spec: { replicas: 3, minReadySeconds: 20 }
    status: { observedGeneration: 1, replicas: 3, readyReplicas: 3, availableReplicas: 1, updatedReplicas: 3, currentRevision: b, updateRevision: b }
  is: progressing
  because: 1 of 3 replicas are available
- case: a StatefulSet with a status of an older generation
  object:
    apiVersion: apps/v1
    kind: StatefulSet
    metadata: { generation: 2 }
    spec: { replicas: 3 }
    status: { observedGeneration: 1, replicas: 3, readyReplicas: 3, updatedReplicas: 3, currentRevision: b, updateRevision: b }
  is: progressing
  because: its controller has processed generation 1 of 2
- case: a DaemonSet that its controller has not seen
  object:
    apiVersion: apps/v1
    kind: DaemonSet
    status: {}
  is: progressing
  because: its controller has not processed it yet
- case: a DaemonSet that is done
  object:
    apiVersion: apps/v1
    kind: DaemonSet
    status: { observedGeneration: 1, desiredNumberScheduled: 2, currentNumberScheduled: 2, updatedNumberScheduled: 2, numberAvailable: 2, numberReady: 2 }
  is: healthy
- case: a DaemonSet for which there is no node
  object:
    apiVersion: apps/v1
    kind: DaemonSet
    status: { observedGeneration: 1, desiredNumberScheduled: 0 }
  is: healthy
- case: a DaemonSet half-way
  object:
    apiVersion: apps/v1
    kind: DaemonSet
    status: { observedGeneration: 1, desiredNumberScheduled: 2, currentNumberScheduled: 2, updatedNumberScheduled: 1, numberAvailable: 2, numberReady: 2 }
  is: progressing
  because: 1 of 2 pods are updated
- case: a DaemonSet whose pods are not available
  object:
    apiVersion: apps/v1
    kind: DaemonSet
    status: { observedGeneration: 1, desiredNumberScheduled: 2, currentNumberScheduled: 2, updatedNumberScheduled: 2, numberAvailable: 0, numberReady: 2 }
  is: progressing
  because: 0 of 2 pods are available
- case: a DaemonSet whose pods are not ready
  object:
    apiVersion: apps/v1
    kind: DaemonSet
    status: { observedGeneration: 1, desiredNumberScheduled: 2, currentNumberScheduled: 2, updatedNumberScheduled: 2, numberAvailable: 2, numberReady: 1 }
  is: progressing
  because: 1 of 2 pods are ready
- case: a DaemonSet whose controller has not counted its nodes
  object:
    apiVersion: apps/v1
    kind: DaemonSet
    status: { observedGeneration: 1 }
  is: progressing
  because: its controller has not processed it yet
- case: a DaemonSet that is not on every node
  object:
    apiVersion: apps/v1
    kind: DaemonSet
    status: { observedGeneration: 1, desiredNumberScheduled: 2, currentNumberScheduled: 1, updatedNumberScheduled: 1, numberAvailable: 1, numberReady: 1 }
  is: progressing
  because: 1 of 2 pods are scheduled
- case: a DaemonSet with a status of an older generation
  object:
    apiVersion: apps/v1
    kind: DaemonSet
    metadata: { generation: 2 }
    status: { observedGeneration: 1, desiredNumberScheduled: 1, currentNumberScheduled: 1, updatedNumberScheduled: 1, numberAvailable: 1, numberReady: 1 }
  is: progressing
  because: its controller has processed generation 1 of 2
- case: a DaemonSet that is updated by hand
  object:
    apiVersion: apps/v1
    kind: DaemonSet
    spec: { updateStrategy: { type: OnDelete } }
    status: { observedGeneration: 1, desiredNumberScheduled: 2, currentNumberScheduled: 2, updatedNumberScheduled: 0, numberAvailable: 2, numberReady: 2 }
  is: healthy
- case: a ReplicaSet that is done
  object:
    apiVersion: apps/v1
    kind: ReplicaSet
    spec: { replicas: 2 }
    status: { observedGeneration: 1, replicas: 2, fullyLabeledReplicas: 2, readyReplicas: 2, availableReplicas: 2 }
  is: healthy
- case: a ReplicaSet that its controller has not seen, though it wants none
  object:
    apiVersion: apps/v1
    kind: ReplicaSet
    spec: { replicas: 0 }
  is: progressing
  because: its controller has not processed it yet
- case: a ReplicaSet whose pods are not labelled yet
  object:
    apiVersion: apps/v1
    kind: ReplicaSet
    spec: { replicas: 2 }
    status: { observedGeneration: 1, replicas: 2 }
  is: progressing
  because: 0 of 2 replicas are labelled
- case: a ReplicaSet whose pods are not available
  object:
    apiVersion: apps/v1
    kind: ReplicaSet
    spec: { replicas: 2 }
    status: { observedGeneration: 1, replicas: 2, fullyLabeledReplicas: 2, readyReplicas: 2, availableReplicas: 1 }
  is: progressing
  because: 1 of 2 replicas are available
- case: a ReplicaSet whose pods are not ready
  object:
    apiVersion: apps/v1
    kind: ReplicaSet
    spec: { replicas: 2 }
    status: { observedGeneration: 1, replicas: 2, fullyLabeledReplicas: 2, readyReplicas: 1, availableReplicas: 2 }
  is: progressing
  because: 1 of 2 replicas are ready
- case: a ReplicaSet with more pods than it wants
  object:
    apiVersion: apps/v1
    kind: ReplicaSet
    spec: { replicas: 1 }
    status: { observedGeneration: 1, replicas: 2, fullyLabeledReplicas: 2, readyReplicas: 2, availableReplicas: 2 }
  is: progressing
  because: 1 extra replicas still exist
- case: a ReplicaSet whose pods are refused
  object:
    apiVersion: apps/v1
    kind: ReplicaSet
    spec: { replicas: 1 }
    status: { observedGeneration: 1, replicas: 0, conditions: [{ type: ReplicaFailure, status: "True", reason: FailedCreate }] }
  is: progressing
  because: 'cannot create its pods: FailedCreate'
- case: a ReplicationController is judged as a ReplicaSet
  object:
    apiVersion: v1
    kind: ReplicationController
    spec: { replicas: 2 }
    status: { observedGeneration: 1, replicas: 0 }
  is: progressing
  because: 0 of 2 replicas are labelled
- case: a Pod nobody scheduled
  object:
    apiVersion: v1
    kind: Pod
    status: {}
  is: progressing
  because: pod is not scheduled
- case: a Pod that starts
  object:
    apiVersion: v1
    kind: Pod
    status: { phase: Pending }
  is: progressing
  because: pod is Pending
- case: a Pod that runs and is not ready
  object:
    apiVersion: v1
    kind: Pod
    status: { phase: Running, conditions: [{ type: Ready, status: "False" }] }
  is: progressing
  because: pod is Running
- case: a Pod for which there is no node
  object:
    apiVersion: v1
    kind: Pod
    status: { phase: Pending, conditions: [{ type: PodScheduled, status: "False", reason: Unschedulable }] }
  is: progressing
  because: 'pod is not scheduled: Unschedulable'
- case: a Pod whose image cannot be pulled
  object:
    apiVersion: v1
    kind: Pod
    status: { phase: Pending, containerStatuses: [{ name: till, state: { waiting: { reason: ImagePullBackOff } } }] }
  is: progressing
  because: 'pod is Pending, container till waits: ImagePullBackOff'
- case: a Pod whose containers are made
  object:
    apiVersion: v1
    kind: Pod
    status: { phase: Pending, containerStatuses: [{ name: till, state: { waiting: { reason: ContainerCreating } } }] }
  is: progressing
  because: pod is Pending
- case: a Pod whose first container has not passed
  object:
    apiVersion: v1
    kind: Pod
    status: { phase: Pending, initContainerStatuses: [{ name: migrate, state: { waiting: { reason: CrashLoopBackOff } } }], containerStatuses: [{ name: till, state: { waiting: { reason: PodInitializing } } }] }
  is: progressing
  because: 'pod is Pending, container migrate waits: CrashLoopBackOff'
- case: a Pod that crashes again and again
  object:
    apiVersion: v1
    kind: Pod
    status: { phase: Running, containerStatuses: [{ name: log, state: { running: {} } }, { name: till, state: { waiting: { reason: CrashLoopBackOff } } }], conditions: [{ type: Ready, status: "False", reason: ContainersNotReady }] }
  is: failed
  because: 'pod is Running, container till waits: CrashLoopBackOff'
- case: a Pod whose node is lost
  object:
    apiVersion: v1
    kind: Pod
    status: { phase: Unknown }
  is: progressing
  because: pod is Unknown
- case: a Pod that is ready
  object:
    apiVersion: v1
    kind: Pod
    status: { phase: Running, conditions: [{ type: Ready, status: "True" }] }
  is: healthy
- case: a Pod that is done
  object:
    apiVersion: v1
    kind: Pod
    status: { phase: Succeeded, conditions: [{ type: Ready, status: "False", reason: PodCompleted }] }
  is: healthy
- case: a Pod that failed
  object:
    apiVersion: v1
    kind: Pod
    status: { phase: Failed, reason: Evicted }
  is: failed
  because: "pod failed: Evicted"
- case: a Pod that failed without a reason
  object:
    apiVersion: v1
    kind: Pod
    status: { phase: Failed }
  is: failed
  because: pod failed
- case: a Job that nobody saw
  object:
    apiVersion: batch/v1
    kind: Job
    spec: {}
    status: {}
  is: progressing
  because: 0 of 1 completions
- case: "a Job that runs: started is not done"
  object:
    apiVersion: batch/v1
    kind: Job
    spec: { completions: 3 }
    status: { active: 1, succeeded: 2, ready: 1 }
  is: progressing
  because: 2 of 3 completions
- case: a Job that has succeeded, while a pod on a dead node cannot end
  object:
    apiVersion: batch/v1
    kind: Job
    spec: {}
    status: { succeeded: 1, conditions: [{ type: SuccessCriteriaMet, status: "True" }] }
  is: healthy
- case: a Job that is complete
  object:
    apiVersion: batch/v1
    kind: Job
    spec: {}
    status: { succeeded: 1, conditions: [{ type: Complete, status: "True" }] }
  is: healthy
- case: a Job that failed
  object:
    apiVersion: batch/v1
    kind: Job
    spec: {}
    status: { failed: 7, conditions: [{ type: Failed, status: "True", reason: BackoffLimitExceeded }] }
  is: failed
  because: "job failed: BackoffLimitExceeded"
- case: a Job that will fail, and has pods that still end
  object:
    apiVersion: batch/v1
    kind: Job
    spec: {}
    status: { conditions: [{ type: FailureTarget, status: "True" }] }
  is: progressing
  because: is failing, and waits for its pods to end
- case: a Job that is suspended
  object:
    apiVersion: batch/v1
    kind: Job
    spec: { suspend: true }
    status: { conditions: [{ type: Suspended, status: "True" }] }
  is: progressing
  because: is suspended
- case: a Job without completions wants as many as it runs at a time
  object:
    apiVersion: batch/v1
    kind: Job
    spec: { parallelism: 4 }
    status: { succeeded: 1, active: 3 }
  is: progressing
  because: 1 of 4 completions
- case: a Job that is complete, and was suspended later
  object:
    apiVersion: batch/v1
    kind: Job
    spec: { suspend: true }
    status: { succeeded: 1, conditions: [{ type: Suspended, status: "False" }, { type: Complete, status: "True" }] }
  is: healthy
- case: a Job whose failure is not so
  object:
    apiVersion: batch/v1
    kind: Job
    spec: { completions: 2 }
    status: { failed: 1, succeeded: 1, conditions: [{ type: Failed, status: "False" }] }
  is: progressing
  because: 1 of 2 completions
- case: a Job that is complete, on its way out
  object:
    apiVersion: batch/v1
    kind: Job
    metadata: { deletionTimestamp: 2026-11-01T08:00:00Z }
    spec: {}
    status: { succeeded: 1, conditions: [{ type: Complete, status: "True" }] }
  is: progressing
  because: is being deleted
- case: a CronJob runs when its time comes
  object:
    apiVersion: batch/v1
    kind: CronJob
    spec: { schedule: "* * * * *" }
  is: healthy
