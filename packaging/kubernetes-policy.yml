# A disruption budget holds only for a drain. A rollout and a smaller size do not ask it, so these two
# policies make the API server ask it for them.
#
# Apply this file once for all namespaces, and never delete it. It is no part of kubernetes.yml,
# because a policy that is made again sees stale objects until the API server restarts
# (kubernetes/kubernetes#130887).
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata: {name: varve-pods}
spec:
  paramKind: {apiVersion: policy/v1, kind: PodDisruptionBudget}
  matchConstraints:
    resourceRules:
      - {apiGroups: [""], apiVersions: [v1], operations: [DELETE], resources: [pods]}
  matchConditions:
    - name: the-pod-serves
      expression: >-
        !has(oldObject.metadata.deletionTimestamp) && oldObject.status.phase == 'Running' &&
        oldObject.status.?conditions.orValue([]).exists(c, c.type == 'Ready' && c.status == 'True')
    - name: without-force
      expression: request.options.?gracePeriodSeconds.orValue(1) != 0
    # Only the garbage collector sets preconditions. It comes when the StatefulSet is deleted.
    - name: the-owner-stays
      expression: "!has(request.options.preconditions)"
  variables:
    - name: allShallStop
      expression: params.status.expectedPods == 0 || has(namespaceObject.metadata.deletionTimestamp)
  # The controller of a rollout tries again by itself.
  validations:
    - expression: variables.allShallStop || params.status.currentHealthy >= params.status.expectedPods
      message: another pod is not ready, so the journal needs this pod
    - expression: >-
        variables.allShallStop ||
        int(oldObject.metadata.labels['apps.kubernetes.io/pod-index']) < params.status.expectedPods
      message: this pod votes; run `varve journal remove` for it, or restore the size
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata: {name: varve-pods}
spec:
  policyName: varve-pods
  validationActions: [Deny]
  paramRef: {name: varve, parameterNotFoundAction: Allow}
  matchResources:
    objectSelector:
      matchLabels: {app: varve}
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata: {name: varve-size}
spec:
  paramKind: {apiVersion: policy/v1, kind: PodDisruptionBudget}
  matchConstraints:
    resourceRules:
      - apiGroups: [apps]
        apiVersions: [v1]
        operations: [UPDATE]
        resources: [statefulsets, statefulsets/scale]
        resourceNames: [varve]
  variables:
    - name: size
      expression: object.spec.?replicas.orValue(0)
    - name: isNew
      expression: variables.size != 0 && variables.size != oldObject.spec.?replicas.orValue(0)
  validations:
    - expression: "!variables.isNew || variables.size >= 3"
      message: the journal needs at least three hosts; the size 0 stops all of them
    # A pod without a vote is not ready.
    - expression: "!variables.isNew || params.status.currentHealthy <= variables.size"
      message: the pods that would go still vote; run `varve journal remove` for each of them first
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata: {name: varve-size}
spec:
  policyName: varve-size
  validationActions: [Deny]
  paramRef: {name: varve, parameterNotFoundAction: Allow}
