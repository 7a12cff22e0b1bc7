# Installs an agent on every node and one reader of the cluster state. The pods start once the Secret "clustermonitor" exists.
# `clustermonitor node add --kubernetes CLUSTER` prints the commands. See docs/kubernetes.md.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
namespace: clustermonitor
resources: [namespace.yaml, rbac.yaml, priority.yaml, agent.yaml, reader.yaml]

# Set these to the image that you built from packaging/container/Containerfile.
images:
  - name: clustermonitor-agent
    newName: registry.example/clustermonitor-agent
    newTag: 0.7.0

configMapGenerator:
  - name: clustermonitor
    files: [agent.conf, reader.conf]
