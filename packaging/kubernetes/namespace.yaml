apiVersion: v1
kind: Namespace
metadata:
  name: clustermonitor
  labels:
    # The baseline level forbids hostPID, hostNetwork and hostPath, which the agent needs to monitor its node.
    pod-security.kubernetes.io/enforce: privileged
    pod-security.kubernetes.io/warn: privileged
    pod-security.kubernetes.io/audit: privileged
