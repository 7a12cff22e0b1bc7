# Seven common failures. The pods use the host network, which is much faster to set up under emulation.
apiVersion: v1
kind: Pod
metadata: {name: broken}
spec:
  hostNetwork: true
  containers:
    - {name: crash, image: "localhost/workload:1", command: [sh, -c, "sleep 2; exit 1"]}
    - name: oom
      image: localhost/workload:1
      command: [sh, -c, "sleep 20; exec dd if=/dev/zero of=/dev/null bs=64M count=1"]
      resources: {limits: {memory: 32Mi}}
    - {name: missing, image: "localhost/missing:1", imagePullPolicy: Never}
---
apiVersion: v1
kind: Pod
metadata: {name: unschedulable}
spec:
  containers:
    - {name: app, image: "localhost/workload:1", resources: {requests: {cpu: 64}}}
---
apiVersion: apps/v1
kind: Deployment
metadata: {name: web}
spec:
  selector:
    matchLabels: {app: web}
  template:
    metadata:
      labels: {app: web}
      annotations: {prometheus.io/scrape: "true", prometheus.io/port: "8080"}
    spec:
      hostNetwork: true
      terminationGracePeriodSeconds: 1
      containers:
        - name: web
          image: localhost/workload:1
          command: [sh, -c, "echo 'shop_orders 7' >/tmp/metrics; exec httpd -f -p 8080 -h /tmp"]
          # Fails until /tmp/ready exists.
          readinessProbe: {httpGet: {port: 8080, path: /ready}, periodSeconds: 20, timeoutSeconds: 15}
        - {name: redis, image: "localhost/workload:1", command: [redis-server, --hz, "1"]}
---
apiVersion: batch/v1
kind: Job
metadata: {name: backup}
spec:
  backoffLimit: 0
  template:
    spec:
      hostNetwork: true
      restartPolicy: Never
      containers:
        - {name: backup, image: "localhost/workload:1", command: [sh, -c, "sleep 5; exit 3"]}
---
apiVersion: v1
kind: PersistentVolume
metadata: {name: data}
spec:
  capacity: {storage: 4Mi}
  accessModes: [ReadWriteOnce]
  local: {path: /mnt/volume}
  nodeAffinity:
    required:
      nodeSelectorTerms:
        - matchExpressions: [{key: kubernetes.io/hostname, operator: In, values: [worker-1]}]
---
apiVersion: v1
kind: PersistentVolumeClaim
metadata: {name: data}
spec:
  volumeName: data
  storageClassName: ""
  accessModes: [ReadWriteOnce]
  resources: {requests: {storage: 4Mi}}
---
apiVersion: v1
kind: Pod
metadata: {name: writer}
spec:
  hostNetwork: true
  terminationGracePeriodSeconds: 1
  containers:
    - name: writer
      image: localhost/workload:1
      command: [sh, -c, "dd if=/dev/zero of=/data/fill bs=64k; exec /pause"]
      volumeMounts: [{name: data, mountPath: /data}, {name: config, mountPath: /config}]
  volumes:
    - {name: data, persistentVolumeClaim: {claimName: data}}
    - {name: config, persistentVolumeClaim: {claimName: config}}
---
# A directory on the root file system, like the volumes that the default k3s storage class creates.
apiVersion: v1
kind: PersistentVolume
metadata: {name: config}
spec:
  capacity: {storage: 1Mi}
  accessModes: [ReadWriteOnce]
  local: {path: /opt}
  nodeAffinity:
    required:
      nodeSelectorTerms:
        - matchExpressions: [{key: kubernetes.io/hostname, operator: In, values: [worker-1]}]
---
apiVersion: v1
kind: PersistentVolumeClaim
metadata: {name: config}
spec:
  volumeName: config
  storageClassName: ""
  accessModes: [ReadWriteOnce]
  resources: {requests: {storage: 1Mi}}
