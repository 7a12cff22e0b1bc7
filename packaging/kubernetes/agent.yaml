apiVersion: apps/v1
kind: DaemonSet
metadata: {name: clustermonitor-agent}
spec:
  selector:
    matchLabels: {app.kubernetes.io/name: clustermonitor-agent}
  updateStrategy:
    rollingUpdate: {maxUnavailable: 10%}
  template:
    metadata:
      labels: {app.kubernetes.io/name: clustermonitor-agent}
    spec:
      serviceAccountName: clustermonitor-agent
      nodeSelector: {kubernetes.io/os: linux}
      affinity:
        nodeAffinity:
          requiredDuringSchedulingIgnoredDuringExecution:
            nodeSelectorTerms:
              # Fargate and virtual nodes cannot run DaemonSet pods, and a pending pod would block rollouts.
              - matchExpressions:
                  - {key: eks.amazonaws.com/compute-type, operator: NotIn, values: [fargate]}
                  - {key: type, operator: NotIn, values: [virtual-kubelet]}
      priorityClassName: clustermonitor
      tolerations: [{operator: Exists}]
      hostPID: true
      hostNetwork: true
      # A Service named monitor-* would add variables that the agent reads as settings.
      enableServiceLinks: false
      securityContext:
        runAsNonRoot: true
        # D-Bus rejects a UID that the node does not know, and many database images share 999 with this image. 65534 is nobody.
        runAsUser: 65534
        runAsGroup: 65534
        seccompProfile: {type: RuntimeDefault}
      initContainers:
        # The kubelet creates the directory as root, and fsGroup does not apply to a hostPath volume.
        - name: chown
          image: clustermonitor-agent
          command: [chown, "65534:65534", /var/lib/clustermonitor]
          securityContext:
            runAsNonRoot: false
            runAsUser: 0
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities: {drop: [ALL], add: [CHOWN]}
          volumeMounts:
            - {name: data, mountPath: /var/lib/clustermonitor}
      containers:
        - name: agent
          image: clustermonitor-agent
          command:
            - sh
            - -c
            # Node names are limited to 63 characters. The hash keeps truncated names unique.
            - |
              name=$CLUSTER-$MONITOR_AGENT_KUBERNETES_NODE
              if [ ${#name} -gt 63 ]; then name=$(printf %.54s-%.8s "$name" "$(echo "$name" | sha256sum)"); fi
              exec clustermonitor agent run --name "$name" --label "cluster=$CLUSTER" \
                --label "kubernetes_node=$MONITOR_AGENT_KUBERNETES_NODE"
          env:
            - {name: CLUSTER, valueFrom: {secretKeyRef: {name: clustermonitor, key: cluster}}}
            - {name: MONITOR_AGENT_SEEDS, valueFrom: {secretKeyRef: {name: clustermonitor, key: seeds}}}
            - {name: MONITOR_AGENT_KUBERNETES_NODE, valueFrom: {fieldRef: {fieldPath: spec.nodeName}}}
            - {name: MONITOR_CONFIG, value: /etc/clustermonitor/agent.conf}
          resources:
            requests: {cpu: 10m, memory: 64Mi}
            limits: {memory: 128Mi}
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities: {drop: [ALL]}
            # The runtime's default profile denies D-Bus on Ubuntu, so systemd units could not be read. Requires Kubernetes 1.30.
            appArmorProfile: {type: Unconfined}
          volumeMounts:
            - {name: host, mountPath: /host, readOnly: true, mountPropagation: HostToContainer}
            - {name: data, mountPath: /var/lib/clustermonitor}
            - {name: config, mountPath: /etc/clustermonitor}
            - {name: token, mountPath: /run/secrets/clustermonitor}
      volumes:
        - {name: host, hostPath: {path: /}}
        # Separate from the data directory of a package that may be installed on the node.
        - {name: data, hostPath: {path: /var/lib/clustermonitor-kubernetes, type: DirectoryOrCreate}}
        - {name: config, configMap: {name: clustermonitor}}
        - {name: token, secret: {secretName: clustermonitor}}
