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
    public async Task An_additional_cause_is_added_to_the_reason_immediately()
    {
        await using var cluster = new FakeCluster();
        cluster.Set("pods", CreateObject("a", "", BadImage));
        await cluster.PollAsync();
        cluster.Set("pods", CreateObject("a", "", BadImage), CreateObject("b", "", Unschedulable));
        await cluster.PollAsync();

        const string Reason = "ImagePullBackOff: cannot pull web:2 (pod a); Unschedulable: Insufficient cpu (pod b)";
        Assert.Equal(1, cluster.Agent.GetValue("kubernetes.reason", Reason));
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

        Assert.Equal((isFailure, isFailure), (Assert.Single(cluster.Lines).HasProblem, schema != cluster.Agent.Schema.Hash));
    }

    [Theory]
    [InlineData("deployments", "'replicas':2", TimedOut, 0, "rollout stuck")]
    [InlineData("deployments", "'replicas':2", TimedOut, 1, "progressing")]
    [InlineData("deployments", "'replicas':2,'paused':true", TimedOut, 0, "paused")]
    [InlineData("deployments", "'replicas':2,'paused':true", "", 0, "unavailable")]
    [InlineData("deployments", "'replicas':0", TimedOut, 0, "scaled to zero")]
    [InlineData("daemonsets", "", "", 0, "no nodes match")]
    [InlineData("daemonsets", "", "", 1, "progressing")]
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
        cluster.Set("nodes", CreateNode(ready, spec, cluster.Now));
        cluster.Set("daemonsets", CreateObject("proxy", "", "'desiredNumberScheduled':1"));
        cluster.Set("pods", CreateObject("proxy-x", "'nodeName':'worker'", NotReady, FormatOwner("DaemonSet", "proxy")));
        await cluster.PollAsync();
        Assert.Equal(2, cluster.Lines.Count);
        Assert.Equal(failing, string.Join(',', cluster.Lines.Where(line => line.HasProblem).Select(line => line.Name)));
    }

    [Fact]
    public async Task A_stopped_node_does_not_hide_missing_DaemonSet_pods_on_other_nodes()
    {
        await using var cluster = new FakeCluster();
        cluster.Set("nodes", CreateNode("Unknown", "'unschedulable':true"));
        cluster.Set("daemonsets", CreateObject("proxy", "", "'desiredNumberScheduled':2"));
        cluster.Set("pods", CreateObject("proxy-x", "'nodeName':'worker'", NotReady, FormatOwner("DaemonSet", "proxy")));
        await cluster.PollAsync();
        Assert.Equal(1, cluster.Agent.GetValue(Unavailable, "proxy"));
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
    public async Task After_a_restart_a_possible_failure_has_no_value_until_it_ends()
    {
        string[] metrics = [Unavailable, "kubernetes.node.not_ready", "kubernetes.job.failed"];
        await using var cluster = new FakeCluster();
        cluster.Set("nodes", CreateNode("Unknown", "'unschedulable':true"));
        cluster.Set("deployments", CreateObject("web", "'replicas':2", "'availableReplicas':1"));
        cluster.Set("pods", CreatePod(Creating, cluster.Now));
        cluster.Set("cronjobs", CreateObject("backup", "", $"'lastSuccessfulTime':'{LongAgo}','lastScheduleTime':'{cluster.Now}'"));
        await cluster.Agent.TickAsync(1);
        Assert.Equal(double.NaN, cluster.Agent.GetValue("application.up"));

        await cluster.Agent.TickAsync(1);
        await cluster.PollAsync(3);
        var finishTime = cluster.Now;
        await cluster.PollAsync();
        Assert.All(metrics, metric => Assert.Equal(double.NaN, cluster.Agent.GetValue(metric)));

        cluster.Set("nodes");
        cluster.Set("deployments", CreateObject("web", "'replicas':2", "'availableReplicas':2"));
        cluster.Set("cronjobs", CreateObject("backup", "", $"'lastSuccessfulTime':'{finishTime}','lastScheduleTime':'{cluster.Now}'"));
        await cluster.PollAsync();
        Assert.All(metrics, metric => Assert.Equal(0, cluster.Agent.GetValue(metric)));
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
        Assert.Single(cluster.Server.Requests, request => request.Target.Contains("Succeeded", StringComparison.Ordinal));
    }

    [Theory]
    [InlineData(NotReady, 600, 10)]
    [InlineData(Creating, 60, 10)]
    [InlineData(Creating, 900, 15)]
    [InlineData(Unschedulable, 600, 5)]
    public async Task A_pod_has_longer_to_start_while_other_replicas_are_available(string pod, int deadlineSeconds, int minutes)
    {
        await using var cluster = new FakeCluster();
        cluster.Set(
            "deployments", CreateObject("web", $"'replicas':4,'progressDeadlineSeconds':{deadlineSeconds}", "'availableReplicas':3"));
        cluster.Set("pods", CreatePod(pod, cluster.Now));
        await cluster.PollAsync(2 * minutes);
        Assert.Equal("progressing", Assert.Single(cluster.Lines).State);

        await cluster.PollAsync(3);
        Assert.Equal("unavailable", Assert.Single(cluster.Lines).State);
    }

    [Fact]
    public async Task The_minimum_ready_time_starts_when_a_pod_becomes_ready()
    {
        await using var cluster = new FakeCluster();
        var ready = $"'conditions':[{{'type':'Ready','status':'True','lastTransitionTime':'{cluster.Now}'}}]";
        cluster.Set("deployments", CreateObject("web", "'replicas':2,'minReadySeconds':300", "'availableReplicas':1"));
        cluster.Set("pods", CreatePod(ready, $"{cluster.Agent.Clock.GetUtcNow().AddMinutes(-8):O}"));
        await cluster.PollAsync(9);
        Assert.Equal("progressing", Assert.Single(cluster.Lines).State);
    }

    [Theory]
    [InlineData("Evicted", true, "unavailable: Evicted")]
    [InlineData("OutOfcpu", true, "unavailable: OutOfcpu")]
    [InlineData("Evicted", false, "progressing: ContainerCreating")]
    [InlineData("Terminated", true, "progressing: ContainerCreating")]
    public async Task A_replacement_does_not_hide_the_eviction_of_a_recent_pod(string reason, bool isRecent, string expected)
    {
        await using var cluster = new FakeCluster();
        var failed = CreatePod($"'phase':'Failed','reason':'{reason}'", isRecent ? cluster.Now : LongAgo);
        cluster.Set("deployments", CreateObject("web", "'replicas':2", "'availableReplicas':1"));
        cluster.Set("pods", failed, CreatePod(Creating, cluster.Now));
        await cluster.PollAsync();
        Assert.Equal(expected, $"{cluster.Lines[0].State}: {cluster.Lines[0].Output}");
    }

    [Theory]
    [InlineData("deployments", "ReplicaSet", "web-5d", "progressing")]
    [InlineData("statefulsets", "StatefulSet", "web", "unavailable")]
    public async Task A_pod_that_cannot_terminate_is_ignored_if_it_is_replaced(string list, string kind, string owner, string state)
    {
        await using var cluster = new FakeCluster();
        var metadata = $"'deletionTimestamp':'{LongAgo}','labels':{{'pod-template-hash':'5d'}},{FormatOwner(kind, owner)}";
        var terminating = CreateObject("web-0", "", NotReady, metadata);
        cluster.Set(list, CreateObject("web", "'replicas':2", "'availableReplicas':1"));
        cluster.Set("pods", terminating, CreatePod(Creating, cluster.Now));
        await cluster.PollAsync();
        Assert.Equal(state, Assert.Single(cluster.Lines).State);
    }

    [Theory]
    [InlineData(0, 1, "unavailable")]
    [InlineData(1, 14, "progressing")]
    [InlineData(1, 23, "unavailable")]
    public async Task A_workload_that_survives_a_node_failure_has_time_to_recover(int available, int polls, string state)
    {
        await using var cluster = new FakeCluster();
        cluster.Set("nodes", CreateNode("Unknown", "", cluster.Now));
        cluster.Set("statefulsets", CreateObject("web", "'replicas':2", $"'availableReplicas':{available}"));
        cluster.Set("pods", CreateObject("web-0", "'nodeName':'worker'", NotReady, FormatOwner("StatefulSet", "web")));
        await cluster.PollAsync(polls);
        var line = Assert.Single(cluster.Lines, item => item.Name == "web");
        Assert.Equal((state, "NodeNotReady: worker"), (line.State, line.Output));
    }

    [Theory]
    [InlineData("'parallelism':1", "'ready':0", "pods pending")]
    [InlineData("'parallelism':1", "'active':1", "running")]
    [InlineData("'parallelism':1", "'failed':1", "running")]
    [InlineData("'parallelism':0", "'ready':0", "running")]
    [InlineData("'parallelism':1,'suspend':true", "'ready':0", "suspended")]
    public async Task A_Job_that_cannot_create_its_first_pod_is_pending(string spec, string status, string state)
    {
        await using var cluster = new FakeCluster();
        status += $",'startTime':'{LongAgo}'";
        cluster.Set("cronjobs", CreateObject("backup"));
        cluster.Set("jobs", CreateObject("import", spec, status), CreateObject("backup-1", spec, status, FormatOwner("CronJob", "backup")));
        await cluster.PollAsync();
        Assert.Equal([state, state], cluster.Lines.Select(line => line.State));
    }

    [Theory]
    [InlineData("'jobTemplate':{'spec':{'ttlSecondsAfterFinished':0}}", "'active':[]", "failed")]
    [InlineData("'failedJobsHistoryLimit':0", "'lastSuccessfulTime':'1970-01-01T00:00:10Z'", "failed")]
    [InlineData("'failedJobsHistoryLimit':0", "'lastSuccessfulTime':'1970-01-02T00:00:00Z'", "scheduled")]
    [InlineData("'failedJobsHistoryLimit':0", "'active':[{'name':'backup-1'}]", "scheduled")]
    [InlineData("'failedJobsHistoryLimit':1", "'active':[]", "scheduled")]
    public async Task A_CronJob_fails_even_if_its_Job_is_deleted_before_the_next_poll(string spec, string status, string state)
    {
        await using var cluster = new FakeCluster();
        cluster.Set("cronjobs", CreateObject("backup", spec, $"{status},'lastScheduleTime':'1970-01-02T00:00:00Z'"));
        await cluster.PollAsync();
        Assert.Equal(state, Assert.Single(cluster.Lines).State);
    }

    [Fact]
    public async Task A_change_that_no_controller_observes_is_a_stuck_rollout()
    {
        await using var cluster = new FakeCluster();
        cluster.Set("deployments", CreateObject("web", "'replicas':1", "'availableReplicas':1,'observedGeneration':1", "'generation':2"));
        await cluster.PollAsync(22);
        var line = Assert.Single(cluster.Lines);
        Assert.Equal(("rollout stuck", "the controller has not observed the latest change"), (line.State, line.Output));
    }

    [Theory]
    [InlineData("statefulsets", "StatefulSet", "", "0 of 1 replicas available")]
    [InlineData("daemonsets", "DaemonSet", "", "0 of 1 replicas available")]
    [InlineData("jobs", "Job", "", "no pod was created")]
    [InlineData("jobs", "Job", "CronJob", "no pod was created")]
    public async Task FailedCreate_events_are_listed_only_to_explain_a_failure(string list, string kind, string ownerKind, string reason)
    {
        await using var cluster = new FakeCluster();
        await cluster.PollAsync();
        var status = $"'desiredNumberScheduled':1,'startTime':'{LongAgo}'";
        var earlier = cluster.Now;
        cluster.Set("cronjobs", CreateObject("backup"));
        cluster.Set(list, CreateObject("web", "'replicas':1,'parallelism':1", status, FormatOwner(ownerKind, "backup")));
        await cluster.PollAsync(2);
        Assert.DoesNotContain(cluster.Server.Requests, request => IsEventList(request.Target));

        cluster.Set("events", CreateEvent("web", "exceeded quota", cluster.Now), CreateEvent("web", "denied", earlier));
        await cluster.PollAsync();
        Assert.Equal(1, cluster.Agent.GetValue("kubernetes.reason", $"FailedCreate: exceeded quota; {reason}"));

        cluster.Set("events", CreateEvent("web", "denied", LongAgo), CreateEvent("other", "denied", cluster.Now));
        await cluster.PollAsync();
        Assert.Equal(reason, cluster.Lines[0].Output);

        cluster.Intercept = target => IsEventList(target) ? ("403 Forbidden", "") : null;
        await cluster.PollAsync();
        Assert.Equal(1, cluster.Agent.GetValue("kubernetes.namespace.failing"));
        Assert.Contains("no permission to list events", cluster.Lines[0].Output, StringComparison.Ordinal);

        static bool IsEventList(string target) => target.Contains("reason%3DFailedCreate", StringComparison.Ordinal);

        string CreateEvent(string name, string message, string time) =>
            $"{{'involvedObject':{{'namespace':'shop','kind':'{kind}','name':'{name}'}},"
            + $"'reason':'FailedCreate','message':'{message}','lastTimestamp':'{time}'}}";
    }

    [Theory]
    [InlineData("Replace", 60, 3, false, true)]
    [InlineData("Replace", 60, 2, false, false)]
    [InlineData("Replace", 1, 11, false, true)]
    [InlineData("Replace", 1, 10, false, false)]
    [InlineData("Replace", 60, 5, true, false)]
    [InlineData("Allow", 60, 5, false, false)]
    public async Task A_CronJob_fails_while_its_runs_are_replaced(string policy, int minutes, int runs, bool succeeds, bool isFailure)
    {
        await using var cluster = new FakeCluster();
        var scheduleTime = cluster.Agent.Clock.GetUtcNow().AddDays(-1);
        for (var i = 0; i < runs; i++)
        {
            scheduleTime = scheduleTime.AddMinutes(minutes);
            await PollAsync(succeeds ? scheduleTime.AddSeconds(-1) : DateTimeOffset.UnixEpoch);
        }

        Assert.Equal(isFailure, Assert.Single(cluster.Lines).HasProblem);
        await PollAsync(scheduleTime.AddSeconds(1));
        Assert.False(Assert.Single(cluster.Lines).HasProblem);

        Task PollAsync(DateTimeOffset successTime)
        {
            var status = $"'lastScheduleTime':'{scheduleTime:O}','lastSuccessfulTime':'{successTime:O}'";
            cluster.Set("cronjobs", CreateObject("backup", $"'concurrencyPolicy':'{policy}'", status));
            return cluster.PollAsync(2);
        }
    }

    [Theory]
    [InlineData("statefulsets", "StatefulSet", "nothing", "unavailable")]
    [InlineData("statefulsets", "StatefulSet", "name", "progressing")]
    [InlineData("statefulsets", "StatefulSet", "node", "progressing")]
    [InlineData("statefulsets", "StatefulSet", "generation", "progressing")]
    [InlineData("daemonsets", "DaemonSet", "name", "unavailable")]
    [InlineData("daemonsets", "DaemonSet", "node", "progressing")]
    [InlineData("daemonsets", "DaemonSet", "cordon", "progressing")]
    public async Task Recreated_pods_are_a_failure_except_in_a_rollout_or_drain(string list, string kind, string change, string state)
    {
        await using var cluster = new FakeCluster();
        for (var i = 0; i < 6; i++)
        {
            var node = change == "node" ? $"worker-{i}" : "worker";
            var nodeSpec = change == "cordon" ? "'unschedulable':true" : "";
            var generation = change == "generation" ? i : 0;
            var status = $"'availableReplicas':8,'desiredNumberScheduled':9,'numberAvailable':8,'observedGeneration':{generation}";
            var metadata = $"'creationTimestamp':'{cluster.Now}',{FormatOwner(kind, "web")}";
            cluster.Set("nodes", CreateNode("True", nodeSpec).Replace("worker", node, StringComparison.Ordinal));
            cluster.Set(list, CreateObject("web", "'replicas':9", status, $"'generation':{generation}"));
            cluster.Set("pods", CreateObject(change == "name" ? $"web-{i}" : "web-0", $"'nodeName':'{node}'", Creating, metadata));
            await cluster.PollAsync(2);
        }

        Assert.Equal(state, Assert.Single(cluster.Lines, line => line.Name == "web").State);
    }

    private static string CreatePod(string status, string created) => CreateObject("web-5d-x", "", status,
        $"'creationTimestamp':'{created}','labels':{{'pod-template-hash':'5d'}},{FormatOwner("ReplicaSet", "web-5d")}");

    private static string CreateNode(string ready, string spec, string since = LongAgo) =>
        $"{{'metadata':{{'name':'worker'}},'spec':{{{spec}}},"
        + $"'status':{{'conditions':[{{'type':'Ready','status':'{ready}','lastTransitionTime':'{since}'}}]}}}}";
}
