apiVersion: v1
kind: ServiceAccount
metadata: {name: clustermonitor-reader, namespace: clustermonitor}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata: {name: clustermonitor-reader}
rules:
  - {apiGroups: [""], resources: [nodes, pods, events], verbs: [list]}
  - {apiGroups: [apps], resources: [deployments, statefulsets, daemonsets], verbs: [list]}
  - {apiGroups: [batch], resources: [cronjobs, jobs], verbs: [list]}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata: {name: clustermonitor-reader}
roleRef: {apiGroup: rbac.authorization.k8s.io, kind: ClusterRole, name: clustermonitor-reader}
subjects:
  - {kind: ServiceAccount, name: clustermonitor-reader, namespace: clustermonitor}
---
apiVersion: v1
kind: ServiceAccount
metadata: {name: clustermonitor-agent, namespace: clustermonitor}
---
# Each agent lists only the pods of its own node, but RBAC cannot restrict a list by node.
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata: {name: clustermonitor-agent}
rules:
  - {apiGroups: [""], resources: [pods], verbs: [list]}
  # Allows only the kubelet's usage statistics, which include volumes.
  - {apiGroups: [""], resources: [nodes/stats], verbs: [get]}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata: {name: clustermonitor-agent}
roleRef: {apiGroup: rbac.authorization.k8s.io, kind: ClusterRole, name: clustermonitor-agent}
subjects:
  - {kind: ServiceAccount, name: clustermonitor-agent, namespace: clustermonitor}
