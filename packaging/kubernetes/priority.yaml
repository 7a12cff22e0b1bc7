apiVersion: scheduling.k8s.io/v1
kind: PriorityClass
metadata: {name: clustermonitor}
# The highest value below the system classes, which some clusters allow only in kube-system.
value: 1000000000
description: Lets monitoring pods start on full nodes by preempting other pods.
