# A disruption budget holds only for a drain. A rollout and a smaller size delete pods without
# asking it, so the API server refuses those deletions here. The controller tries again by itself.
#
# Apply this file once for all namespaces, and never delete it. It is no part of kubernetes.yml,
# because a policy that is made again sees stale objects until the API server restarts
# (kubernetes/kubernetes#130887).
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata: {name: varve}
spec:
  paramKind: {apiVersion: apps/v1, kind: StatefulSet}
  matchConstraints:
    resourceRules:
      - {apiGroups: [""], apiVersions: [v1], operations: [DELETE], resources: [pods]}
  matchConditions:
    - name: the-pod-serves
      expression: >-
        !has(oldObject.metadata.deletionTimestamp) && oldObject.status.phase == 'Running' &&
        oldObject.status.?conditions.orValue([]).exists(c, c.type == 'Ready' && c.status == 'True')
    - name: the-service-shall-run
      expression: params.spec.replicas > 0 && !has(params.metadata.deletionTimestamp)
  validations:
    - expression: >-
        int(oldObject.metadata.labels['apps.kubernetes.io/pod-index']) < params.spec.replicas
      message: this pod votes; run `varve journal remove` for it, or restore the size
    - expression: >-
        params.status.?readyReplicas.orValue(0) >= params.spec.replicas &&
        params.status.?readyReplicas.orValue(0) >= params.status.replicas
      message: another pod is not ready, so the journal needs this pod
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata: {name: varve}
spec:
  policyName: varve
  validationActions: [Deny]
  paramRef: {name: varve, parameterNotFoundAction: Allow}
  matchResources:
    objectSelector:
      matchLabels: {app: varve}
