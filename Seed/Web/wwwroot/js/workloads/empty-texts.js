// Empty-state messages for the workload lists.

/** @type {Record<import('./tables.js').WorkloadKind, string>} */
export const EMPTY_TEXTS = {
  applications: 'No applications found. Agents detect common databases, web servers and Prometheus exporters automatically.',
  containers: 'No containers found. Agents detect Docker, Podman and Kubernetes containers automatically.',
  kubernetes: 'No Kubernetes objects found. To monitor a cluster, select Add node on the Nodes page, then More options and Kubernetes.',
  units: 'No units found. Agents list systemd units and Windows services automatically.',
  jobs: 'No jobs found. systemd timers are detected automatically. To monitor a cron job, run it with "clustermonitor agent job".',
};
