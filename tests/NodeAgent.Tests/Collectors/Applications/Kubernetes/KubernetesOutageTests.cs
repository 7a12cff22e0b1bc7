using static ClusterMonitor.NodeAgent.Tests.Collectors.Applications.Kubernetes.FakeCluster;

namespace ClusterMonitor.NodeAgent.Tests.Collectors.Applications.Kubernetes;

/// <summary>Covers outages that the replica counts of built-in workloads do not show.</summary>
public sealed class KubernetesOutageTests
{
    private const int PollsPerScan = 10;
    private const string Ready = "'phase':'Running','conditions':[{'type':'Ready','status':'True'}]";
    private const string NotReady = "'phase':'Running','conditions':[{'type':'Ready','status':'False','reason':'ContainersNotReady'}]";
    private const string Creating = "'phase':'Pending','containerStatuses':[{'state':{'waiting':{'reason':'ContainerCreating'}}}]";
    private const string ReadyCondition = "{'type':'Ready','status':'True'}";

    [Theory]
    [InlineData("postgresql.cnpg.io/v1", "Cluster", "db", "Cluster db")]
    [InlineData("apps.kruise.io/v1beta1", "StatefulSet", "db", "StatefulSet db")]
    [InlineData("apps/v1", "ReplicaSet", "db-5d", "Rollout db")]
    [InlineData("apps/v1", "ReplicaSet", "db", "ReplicaSet db")]
    [InlineData("v1", "Node", "worker", "StaticPod db")]
    public async Task An_unready_pod_of_any_controller_fails_until_it_is_ready(string api, string kind, string owner, string expected)
    {
        await using var cluster = new FakeCluster();
        var metadata = "'labels':{'rollouts-pod-template-hash':'5d'},"
            + $"'ownerReferences':[{{'apiVersion':'{api}','kind':'{kind}','name':'{owner}','controller':true}}]";
        cluster.Set("nodes", CreateNode("", ReadyCondition));
        await cluster.PollAsync();
        cluster.Set("pods", CreateObject("db-worker", "'nodeName':'worker'", NotReady, metadata));
        await cluster.PollAsync(PollsPerScan + 2);
        var line = Assert.Single(cluster.Lines, item => item.HasProblem);
        Assert.Equal((expected, "unavailable", "ContainersNotReady"), ($"{line.Kubernetes.Kind} {line.Name}", line.State, line.Output));

        cluster.Set("pods", CreateObject("db-worker", "'nodeName':'worker'", Ready, metadata));
        await cluster.PollAsync();
        Assert.Equal(0, cluster.Agent.GetValue("kubernetes.workload.unavailable"));
    }

    [Fact]
    public async Task The_pending_pod_of_an_operator_has_time_to_start_and_counts_as_a_replica()
    {
        await using var cluster = new FakeCluster();
        var owner = FormatOwner("Cluster", "db");
        var starting = CreateObject("db-2", "", Creating, $"'creationTimestamp':'{cluster.Now}',{owner}");
        cluster.Set("pods", CreateObject("db-1", "", Ready, owner), starting);
        await cluster.PollAsync(19);
        Assert.Equal("progressing", Assert.Single(cluster.Lines).State);

        await cluster.PollAsync(4);
        var line = Assert.Single(cluster.Lines);
        Assert.Equal(("unavailable", 1, 2), (line.State, line.Kubernetes.Available, line.Kubernetes.Desired));
    }

    [Theory]
    [InlineData("Workflow", "'restartPolicy':'Never'", NotReady)]
    [InlineData("Node", "'nodeName':'deleted'", NotReady)]
    [InlineData("Cluster", "", Ready)]
    [InlineData("Cluster", "", "'phase':'Failed'")]
    public async Task Batch_pods_static_pods_of_lost_nodes_and_ready_pods_cost_one_list_per_scan(string kind, string spec, string status)
    {
        await using var cluster = new FakeCluster();
        cluster.Set("pods", CreateObject("a", spec, status, FormatOwner(kind, "a")));
        await cluster.PollAsync(PollsPerScan - 1);
        Assert.Empty(cluster.Lines);
        Assert.Single(cluster.Server.Requests, request => request.Target.Contains("restartPolicy", StringComparison.Ordinal));
    }

    [Fact]
    public async Task The_outage_of_an_operator_continues_after_its_pod_is_evicted_from_a_lost_node()
    {
        await using var cluster = new FakeCluster();
        var owner = FormatOwner("Cluster", "db");
        cluster.Set("nodes", CreateNode("", "{'type':'Ready','status':'Unknown'}"));
        cluster.Set("pods", CreateObject("db-1", "'nodeName':'worker'", NotReady, owner));
        await cluster.PollAsync();
        cluster.Set("pods", CreateObject("db-1", "'nodeName':'worker'", NotReady, $"'deletionTimestamp':'{cluster.Now}',{owner}"));
        for (var poll = 0; poll < 4 * PollsPerScan; poll++)
        {
            await cluster.PollAsync();
            Assert.Equal(1, cluster.Agent.GetValue("kubernetes.workload.unavailable"));
        }
    }

    [Fact]
    public async Task The_crash_loop_of_an_operator_is_reported_again_without_waiting_for_a_scan()
    {
        await using var cluster = new FakeCluster();
        foreach (var status in new[] { NotReady, Ready, Ready, NotReady })
        {
            cluster.Set("pods", CreateObject("db-1", "", status, FormatOwner("Cluster", "db")));
            await cluster.PollAsync();
            Assert.Equal(status == NotReady ? 1 : 0, cluster.Agent.GetValue("kubernetes.workload.unavailable"));
        }
    }

    [Theory]
    [InlineData("Succeeded", 16, 1)]
    [InlineData("Failed", 16, 1)]
    [InlineData("Running", 10, 0)]
    public async Task An_operator_is_stalled_if_its_pod_is_not_removed(string phase, int minutes, int expectedCount)
    {
        await using var cluster = new FakeCluster();
        var metadata = $"'deletionTimestamp':'{Ago(cluster, minutes)}',{FormatOwner("Cluster", "db")}";
        cluster.Set("nodes", CreateNode("", ReadyCondition));
        cluster.Set("pods", CreateObject("db-1", "'nodeName':'worker'", $"'phase':'{phase}'", metadata));
        await cluster.PollAsync();

        Assert.Equal(Enumerable.Repeat("stalled", expectedCount), cluster.Lines.Where(line => line.HasProblem).Select(line => line.State));
    }

    [Theory]
    [InlineData(0, false)]
    [InlineData(1, true)]
    public async Task A_lost_node_explains_a_missing_DaemonSet_pod_only_if_it_counts_as_desired(int misscheduled, bool isFailure)
    {
        await using var cluster = new FakeCluster();
        var status = $"'desiredNumberScheduled':2,'numberAvailable':1,'numberMisscheduled':{misscheduled}";
        cluster.Set("daemonsets", CreateObject("proxy", "", status));
        cluster.Set("pods", CreateObject("proxy-x", "'nodeName':'lost'", NotReady, FormatOwner("DaemonSet", "proxy")));
        await cluster.PollAsync();

        Assert.Equal(isFailure, Assert.Single(cluster.Lines).HasProblem);
    }

    [Fact]
    public async Task A_failed_scan_is_shown_and_does_not_fail_the_poll()
    {
        await using var cluster = new FakeCluster();
        cluster.Intercept = target =>
            target.Contains("restartPolicy", StringComparison.Ordinal) ? ("500 Internal Server Error", "") : null;
        await cluster.PollAsync();
        Assert.Equal(1, cluster.Agent.GetValue("application.up"));
        Assert.Equal(1, cluster.Agent.GetValue("kubernetes.lists.failing"));
        Assert.StartsWith("cannot list all pods (HTTP 500", Assert.Single(cluster.Lines).Output, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("statefulsets", "StatefulSet", "web", 16, "stalled")]
    [InlineData("statefulsets", "StatefulSet", "web", 10, "available")]
    [InlineData("deployments", "ReplicaSet", "web-5d", 16, "available")]
    public async Task A_ready_pod_that_keeps_terminating_stalls_its_workload(
        string list, string kind, string owner, int minutes, string state)
    {
        await using var cluster = new FakeCluster();
        var metadata = $"'deletionTimestamp':'{Ago(cluster, minutes)}','labels':{{'pod-template-hash':'5d'}},{FormatOwner(kind, owner)}";
        cluster.Set(list, CreateObject("web", "'replicas':1", "'availableReplicas':1"));
        cluster.Set("pods", CreateObject("web-0", "", Ready, metadata));
        await cluster.PollAsync();
        Assert.Equal(state, Assert.Single(cluster.Lines).State);

        cluster.Set("pods");
        await cluster.PollAsync();
        Assert.Equal("available", Assert.Single(cluster.Lines).State);
    }

    [Theory]
    [InlineData("'schedule':'*/5 * * * *','concurrencyPolicy':'Forbid'", 8, true, "stalled")]
    [InlineData("'schedule':'*/5 * * * *','concurrencyPolicy':'Forbid'", 6, false, "running")]
    [InlineData("'schedule':'0 3 * * *','concurrencyPolicy':'Forbid'", 29, false, "running")]
    [InlineData("'schedule':'@daily','concurrencyPolicy':'Forbid'", 31, false, "stalled")]
    [InlineData("'schedule':'0 3 * * 0','concurrencyPolicy':'Forbid'", 100, false, "running")]
    [InlineData("'schedule':'@every 5m'", 8, false, "stalled")]
    [InlineData("'schedule':'@every 47h30m'", 53, false, "running")]
    [InlineData("'schedule':'@every 2880m'", 55, false, "stalled")]
    [InlineData("'schedule':'*/5 * * * MON-FRI'", 8, false, "stalled")]
    [InlineData("'schedule':'0 2 */1 * 0-6'", 31, false, "stalled")]
    [InlineData("'schedule':'0 2 1,15 * *'", 100, false, "running")]
    [InlineData("'schedule':'@hourly'", 8, false, "stalled")]
    [InlineData("'schedule':'@hourly'", 8, true, "running")]
    [InlineData("'schedule':'@hourly','jobTemplate':{'spec':{'activeDeadlineSeconds':86400}}", 8, false, "running")]
    public async Task A_CronJob_is_stalled_if_a_run_far_outlasts_its_schedule(string spec, int hours, bool hasLaterSuccess, string state)
    {
        await using var cluster = new FakeCluster();
        var status = $"'active':1,'startTime':'{Ago(cluster, 60 * hours)}'";
        cluster.Set("cronjobs", CreateObject("backup", spec, hasLaterSuccess ? $"'lastSuccessfulTime':'{cluster.Now}'" : ""));
        cluster.Set("jobs", CreateObject("backup-1", "", status, FormatOwner("CronJob", "backup")));
        await cluster.PollAsync();
        Assert.Equal(state, Assert.Single(cluster.Lines).State);

        cluster.Set("jobs");
        await cluster.PollAsync();
        Assert.Equal("scheduled", Assert.Single(cluster.Lines).State);
    }

    [Theory]
    [InlineData(true, "Ready", "Unknown", 361, "degraded")]
    [InlineData(true, "Ready", "Unknown", 350, "cordoned")]
    [InlineData(true, "Ready", "True", 1000, "cordoned")]
    [InlineData(false, "DiskPressure", "True", 16, "degraded")]
    [InlineData(false, "DiskPressure", "True", 10, "ready")]
    [InlineData(false, "DiskPressure", "False", 1000, "ready")]
    public async Task A_node_is_degraded_if_a_temporary_state_lasts(bool isCordoned, string type, string status, int minutes, string state)
    {
        await using var cluster = new FakeCluster();
        var condition = $"{{'type':'{type}','status':'{status}','lastTransitionTime':'{Ago(cluster, minutes)}'}}";
        cluster.Set("nodes", CreateNode(isCordoned ? "'unschedulable':true" : "", $"{condition},{ReadyCondition}"));
        await cluster.PollAsync();
        Assert.Equal(state, Assert.Single(cluster.Lines).State);
    }

    [Fact]
    public async Task The_latest_warning_of_a_pod_explains_why_it_is_not_created()
    {
        await using var cluster = new FakeCluster();
        cluster.Set("statefulsets", CreateObject("web", "'replicas':1"));
        cluster.Set("pods", CreateObject("web-0", "", Creating, FormatOwner("StatefulSet", "web")));
        cluster.Set("events", CreateEvent("web-0", "no secret tls", 2), CreateEvent("web-0", "timeout", 9), CreateEvent("db-0", "busy", 1));
        await cluster.PollAsync();
        Assert.Equal(1, cluster.Agent.GetValue("kubernetes.reason", "FailedMount: no secret tls; ContainerCreating"));

        string CreateEvent(string pod, string message, int minutes) =>
            $"{{'involvedObject':{{'namespace':'shop','kind':'Pod','name':'{pod}'}},"
            + $"'reason':'FailedMount','message':'{message}','lastTimestamp':'{Ago(cluster, minutes)}'}}";
    }

    private static string Ago(FakeCluster cluster, int minutes) => $"{cluster.Agent.Clock.GetUtcNow().AddMinutes(-minutes):O}";

    private static string CreateNode(string spec, string conditions) =>
        $"{{'metadata':{{'name':'worker'}},'spec':{{{spec}}},'status':{{'conditions':[{conditions}]}}}}";
}
