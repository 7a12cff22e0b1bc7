apiVersion: apps/v1
kind: Deployment
metadata: {name: clustermonitor-reader}
spec:
  replicas: 1
  # A new pod can take over the node name only after the previous pod has disconnected.
  strategy: {type: Recreate}
  selector:
    matchLabels: {app.kubernetes.io/name: clustermonitor-reader}
  template:
    metadata:
      labels: {app.kubernetes.io/name: clustermonitor-reader}
    spec:
      serviceAccountName: clustermonitor-reader
      nodeSelector: {kubernetes.io/os: linux}
      priorityClassName: clustermonitor
      # By default, a pod stays on a failed node for 5 minutes.
      tolerations:
        - {key: node.kubernetes.io/not-ready, operator: Exists, effect: NoExecute, tolerationSeconds: 30}
        - {key: node.kubernetes.io/unreachable, operator: Exists, effect: NoExecute, tolerationSeconds: 30}
      # Use the node's resolver, so that the seed is reachable while cluster DNS is down.
      dnsPolicy: Default
      # A Service named monitor-* would add variables that the agent reads as settings.
      enableServiceLinks: false
      securityContext:
        runAsNonRoot: true
        seccompProfile: {type: RuntimeDefault}
      containers:
        - name: reader
          image: clustermonitor-agent
          # With ephemeral=false, a missing reader raises an alert even if the token is ephemeral.
          command: [clustermonitor, agent, run, --name, $(CLUSTER)-reader]
          args: [--label, cluster=$(CLUSTER), --label, ephemeral=false, --label, kubernetes_reader=true]
          env:
            - {name: CLUSTER, valueFrom: {secretKeyRef: {name: clustermonitor, key: cluster}}}
            - {name: MONITOR_AGENT_SEEDS, valueFrom: {secretKeyRef: {name: clustermonitor, key: seeds}}}
            - {name: MONITOR_AGENT_ROOT, value: /}
            - {name: MONITOR_CONFIG, value: /etc/clustermonitor/reader.conf}
          resources:
            requests: {cpu: 20m, memory: 64Mi}
            # Sized for an outage of every workload in the largest supported cluster: with 150,000 pending pods, the RSS is about 155 MiB.
            limits: {memory: 256Mi}
          # The data directory is in the container, because an emptyDir volume would block `kubectl drain`. Each container joins again.
          securityContext:
            allowPrivilegeEscalation: false
            capabilities: {drop: [ALL]}
          volumeMounts:
            - {name: config, mountPath: /etc/clustermonitor}
            - {name: token, mountPath: /run/secrets/clustermonitor}
      volumes:
        - {name: config, configMap: {name: clustermonitor}}
        - {name: token, secret: {secretName: clustermonitor}}
