using static ClusterMonitor.NodeAgent.Tests.Collectors.Applications.Kubernetes.FakeCluster;

namespace ClusterMonitor.NodeAgent.Tests.Collectors.Applications.Kubernetes;

public sealed class KubernetesStateTests
{
    private const string Unavailable = "kubernetes.workload.unavailable";
    private const string LongAgo = "1970-01-01T00:00:00Z";
    private const string Ready = "'phase':'Running','conditions':[{'type':'Ready','status':'True'}]";
    private const string NotReady = "'phase':'Running','conditions':[{'type':'Ready','status':'False','reason':'ContainersNotReady'}]";
    private const string Creating = "'phase':'Pending','containerStatuses':[{'state':{'waiting':{'reason':'ContainerCreating'}}}]";
    private const string BadImage =
        "'phase':'Pending','containerStatuses':[{'image':'web:2','state':{'waiting':{'reason':'ErrImagePull'}}}]";
    private const string Crashing = "'phase':'Running','containerStatuses':[{'name':'app',"
        + "'state':{'waiting':{'reason':'CrashLoopBackOff'}},'lastState':{'terminated':{'exitCode':137,'reason':'OOMKilled'}}}]";
    private const string Unschedulable = "'phase':'Pending',"
        + "'conditions':[{'type':'PodScheduled','status':'False','reason':'Unschedulable','message':'Insufficient cpu'}]";
    private const string TimedOut = "'availableReplicas':2,'conditions':[{'type':'Progressing','reason':'ProgressDeadlineExceeded'}]";
    private const string HalfUpdated = "'availableReplicas':2,'updatedReplicas':1,'currentRevision':'a','updateRevision':'b'";

    [Theory]
    [InlineData(BadImage, 3, "ImagePullBackOff: cannot pull web:2")]
    [InlineData(Crashing, 3, "CrashLoopBackOff: container app exited with code 137 (OOMKilled)")]
    [InlineData(Unschedulable, 7, "Unschedulable: Insufficient cpu")]
    [InlineData(NotReady, 7, "ContainersNotReady")]
    [InlineData(Creating, 7, "ContainerCreating")]
    public async Task A_new_workload_fails_with_the_reason_of_its_pod_and_resolves_when_deleted(string pod, int polls, string reason)
    {
        await using var cluster = new FakeCluster();
        await cluster.PollAsync();
        cluster.Set("deployments", CreateObject("web", "'replicas':1"));
        cluster.Set("pods", CreatePod(pod, cluster.Now));
        await cluster.PollAsync(polls - 1);
        Assert.Equal("progressing", Assert.Single(cluster.Lines).State);

        await cluster.PollAsync();
        Assert.Equal(1, cluster.Agent.GetValue(Unavailable, "shop", "Deployment", "web"));
        Assert.Equal(1, cluster.Agent.GetValue("kubernetes.reason", reason));
        Assert.Equal(1, cluster.Agent.GetValue("kubernetes.namespace.failing", "shop"));

        cluster.Set("deployments");
        cluster.Set("pods");
        await cluster.PollAsync();
        Assert.Equal(0, cluster.Agent.GetValue(Unavailable));
        Assert.Empty(cluster.Lines);
    }

    [Fact]
    public async Task A_failure_continues_while_its_pod_and_reason_change()
    {
        await using var cluster = new FakeCluster();
        cluster.Set("deployments", CreateObject("web", "'replicas':2", "'availableReplicas':1"));
        foreach (var pod in new[] { Crashing, Creating, NotReady })
        {
            cluster.Set("pods", CreatePod(pod, cluster.Now));
            await cluster.PollAsync();
            Assert.Equal(1, cluster.Agent.GetValue(Unavailable));
            Assert.Equal(1, cluster.Agent.GetValue("kubernetes.reason"));
        }

        await cluster.PollAsync(10);
        Assert.Equal(1, cluster.Agent.GetValue("kubernetes.reason", "ContainersNotReady"));
    }

    [Theory]
    [InlineData(9, false)]
    [InlineData(0, true)]
    public async Task Replacing_pods_adds_no_series_unless_no_replica_is_available(int available, bool isFailure)
    {
        await using var cluster = new FakeCluster();
        cluster.Set("deployments", CreateObject("web", "'replicas':10", "'availableReplicas':10"));
        await cluster.PollAsync();
        var schema = cluster.Agent.Schema.Hash;
        cluster.Set("deployments", CreateObject("web", "'replicas':10", $"'availableReplicas':{available}"));
        for (var i = 0; i < 6; i++)
        {
            cluster.Set("pods", CreatePod(Creating, cluster.Now));
            await cluster.PollAsync(4);
        }

        Assert.Equal((isFailure, isFailure), (Assert.Single(cluster.Lines).InTrouble, schema != cluster.Agent.Schema.Hash));
    }

    [Theory]
    [InlineData("deployments", "'replicas':2", TimedOut, 0, "rollout stuck")]
    [InlineData("deployments", "'replicas':2", TimedOut, 1, "progressing")]
    [InlineData("deployments", "'replicas':2,'paused':true", TimedOut, 0, "paused")]
    [InlineData("deployments", "'replicas':2,'paused':true", "", 0, "unavailable")]
    [InlineData("deployments", "'replicas':0", TimedOut, 0, "scaled to zero")]
    [InlineData("statefulsets", "'replicas':2", HalfUpdated, 0, "rollout stuck")]
    [InlineData("statefulsets", "'replicas':2,'updateStrategy':{'type':'OnDelete'}", HalfUpdated, 0, "available")]
    [InlineData("statefulsets", "'replicas':2,'updateStrategy':{'rollingUpdate':{'partition':1}}", HalfUpdated, 0, "available")]
    public async Task A_rollout_is_stuck_only_if_it_should_progress(string list, string spec, string status, int generation, string state)
    {
        await using var cluster = new FakeCluster();
        cluster.Set(list, CreateObject("web", spec, status, $"'generation':{generation}"));
        cluster.Set("pods", CreateObject("web-0", "", Ready, FormatOwner("StatefulSet", "web")));
        await cluster.PollAsync();
        Assert.Equal(state, Assert.Single(cluster.Lines).State);
    }

    [Theory]
    [InlineData("Unknown", "", "worker")]
    [InlineData("Unknown", "'unschedulable':true", "")]
    [InlineData("Unknown", "'taints':[{'key':'ToBeDeletedByClusterAutoscaler'}]", "")]
    [InlineData("True", "", "proxy")]
    public async Task A_stopped_node_is_reported_instead_of_its_DaemonSets_unless_it_is_cordoned(string ready, string spec, string failing)
    {
        await using var cluster = new FakeCluster();
        cluster.Set("nodes", CreateNode(ready, spec));
        cluster.Set("daemonsets", CreateObject("proxy", "", "'desiredNumberScheduled':1"));
        cluster.Set("pods", CreateObject("proxy-x", "'nodeName':'worker'", NotReady, FormatOwner("DaemonSet", "proxy")));
        await cluster.PollAsync();
        Assert.Equal(2, cluster.Lines.Count);
        Assert.Equal(failing, string.Join(',', cluster.Lines.Where(line => line.InTrouble).Select(line => line.Name)));
    }

    [Fact]
    public async Task A_CronJob_fails_until_a_later_run_succeeds_and_its_runs_add_no_series()
    {
        await using var cluster = new FakeCluster();
        var owner = FormatOwner("CronJob", "backup");
        var failed = CreateRun("backup-1", "Failed");
        cluster.Set("cronjobs", CreateObject("backup"));
        cluster.Set("jobs", failed, CreateObject("backup-2", metadata: owner));
        await cluster.PollAsync();
        var schema = cluster.Agent.Schema.Hash;
        Assert.Equal(("failed", "BackoffLimitExceeded"), (Assert.Single(cluster.Lines).State, cluster.Lines[0].Output));

        cluster.Set("jobs", CreateRun("backup-2", "Complete"), failed);
        await cluster.PollAsync();
        Assert.Equal(0, cluster.Agent.GetValue("kubernetes.job.failed", "CronJob", "backup"));

        cluster.Set("jobs", CreateRun("backup-3", "Failed"));
        await cluster.PollAsync();
        cluster.Set("jobs");
        await cluster.PollAsync();
        Assert.Equal(1, cluster.Agent.GetValue("kubernetes.job.failed"));

        cluster.Set("cronjobs", CreateObject("backup", "", $"'lastSuccessfulTime':'{cluster.Now}'"));
        await cluster.PollAsync();
        Assert.Equal(0, cluster.Agent.GetValue("kubernetes.job.failed"));
        Assert.Equal(schema, cluster.Agent.Schema.Hash);

        string CreateRun(string name, string result) => CreateObject(name, metadata: owner, status:
            $"'conditions':[{{'type':'{result}','status':'True','reason':'BackoffLimitExceeded','lastTransitionTime':'{cluster.Now}'}}]");
    }

    [Fact]
    public async Task Standalone_pods_share_one_series_per_namespace()
    {
        await using var cluster = new FakeCluster();
        cluster.Set("pods", CreateObject("a", "", BadImage), CreateObject("b", "", Unschedulable));
        await cluster.PollAsync();
        Assert.Equal(1, cluster.Agent.GetValue("kubernetes.workload.pods_pending", "shop", "(standalone)"));
        Assert.Equal(2, cluster.Agent.GetValue("kubernetes.namespace.pending_pods"));
        Assert.Equal("ImagePullBackOff: cannot pull web:2 (pod a); Unschedulable: Insufficient cpu (pod b)", cluster.Lines[0].Output);
    }

    [Fact]
    public async Task Many_failing_workloads_share_one_list_of_running_pods()
    {
        await using var cluster = new FakeCluster();
        cluster.Set("deployments", [.. Enumerable.Range(0, 30).Select(i => CreateObject(i == 0 ? "web" : $"web{i}", "'replicas':1"))]);
        cluster.Set("pods", CreatePod(NotReady, LongAgo));
        await cluster.PollAsync();
        Assert.Equal(["ContainersNotReady", "0 of 1 replicas available"], cluster.Lines.Select(line => line.Output).Distinct());
        Assert.Single(cluster.Server.Requests, request => request.Target.Contains("Running", StringComparison.Ordinal));
    }

    private static string FormatOwner(string kind, string name) =>
        $"'ownerReferences':[{{'kind':'{kind}','name':'{name}','controller':true}}]";

    private static string CreatePod(string status, string created) => CreateObject("web-5d-x", "", status,
        $"'creationTimestamp':'{created}','labels':{{'pod-template-hash':'5d'}},{FormatOwner("ReplicaSet", "web-5d")}");

    private static string CreateNode(string ready, string spec) =>
        $"{{'metadata':{{'name':'worker'}},'spec':{{{spec}}},'status':{{'conditions':[{{'type':'Ready','status':'{ready}'}}]}}}}";
}
