using static ClusterMonitor.NodeAgent.Tests.Collectors.Applications.Kubernetes.FakeCluster;

namespace ClusterMonitor.NodeAgent.Tests.Collectors.Applications.Kubernetes;

/// <summary>Covers controller behavior that the status of a workload does not explain.</summary>
public sealed class KubernetesControllerTests
{
    private const string JobFailed = "kubernetes.job.failed";
    private const int PollsPerEventList = 10;

    [Fact]
    public async Task A_Job_that_is_deleted_on_failure_is_reported_once()
    {
        await using var cluster = new FakeCluster();
        await cluster.PollAsync();
        cluster.Set("events", CreateEvent("Job", "import-20200101", "BackoffLimitExceeded", cluster.Now));
        await cluster.PollAsync(PollsPerEventList + 1);
        Assert.Equal(1, cluster.Agent.GetValue(JobFailed, "import-20200101"));
        Assert.Equal("BackoffLimitExceeded; the Job was deleted", Assert.Single(cluster.Lines).Output);

        await cluster.PollAsync(PollsPerEventList);
        Assert.Equal(0, cluster.Agent.GetValue(JobFailed));
        Assert.Equal(3, cluster.Server.Requests.Count(request => request.Target.Contains("involvedObject", StringComparison.Ordinal)));
    }

    [Fact]
    public async Task Events_do_not_repeat_a_reported_failure()
    {
        await using var cluster = new FakeCluster();
        var beforeRestart = CreateEvent("Job", "export", "DeadlineExceeded", $"{cluster.Agent.Clock.GetUtcNow().AddMinutes(-2):O}");
        var failed = $"'conditions':[{{'type':'Failed','status':'True','lastTransitionTime':'{cluster.Now}'}}]";
        cluster.Set("events", beforeRestart, CreateEvent("Job", "import", "DeadlineExceeded", cluster.Now));
        cluster.Set("jobs", CreateObject("import", "", failed));
        await cluster.PollAsync();
        Assert.Equal("import", Assert.Single(cluster.Lines).Name);

        cluster.Set("jobs");
        await cluster.PollAsync(PollsPerEventList + 1);
        Assert.Empty(cluster.Lines);
    }

    [Theory]
    [InlineData("Job", "BackoffLimitExceeded", true, false, "failed")]
    [InlineData("Job", "BackoffLimitExceeded", true, true, "running")]
    [InlineData("Job", "FailedCreate", true, false, "running")]
    [InlineData("CronJob", "FailedCreate", false, false, "failed")]
    [InlineData("CronJob", "FailedCreate", false, true, "scheduled")]
    [InlineData("CronJob", "FailedCreate", true, false, "running")]
    public async Task A_CronJob_fails_if_its_Job_was_deleted_or_rejected(string kind, string reason, bool runs, bool isNew, string state)
    {
        await using var cluster = new FakeCluster();
        var time = cluster.Agent.Clock.GetUtcNow().AddMinutes(-2);
        var name = kind == "Job" ? $"backup-{time.ToUnixTimeSeconds() / 60}" : "backup";
        cluster.Set("cronjobs", CreateObject("backup", metadata: $"'creationTimestamp':'{time.AddMinutes(isNew ? 1 : -1):O}'"));
        cluster.Set("jobs", runs ? [CreateObject("backup-2", metadata: FormatOwner("CronJob", "backup"))] : []);
        cluster.Set("events", CreateEvent(kind, name, reason, $"{time:O}"));
        await cluster.PollAsync(2);
        Assert.Equal(state, Assert.Single(cluster.Lines).State);

        cluster.Set("cronjobs", CreateObject("backup", "", $"'lastSuccessfulTime':'{cluster.Now}'"));
        await cluster.PollAsync(PollsPerEventList);
        Assert.False(Assert.Single(cluster.Lines).HasProblem);
    }

    [Theory]
    [InlineData(180, 1, "scheduled")]
    [InlineData(180, 0, "failed")]
    [InlineData(0, 1, "failed")]
    public async Task A_run_that_is_deleted_before_its_TTL_is_not_a_failure(int ttl, int historyLimit, string state)
    {
        await using var cluster = new FakeCluster();
        await cluster.PollAsync();
        var spec = $"'failedJobsHistoryLimit':{historyLimit},'jobTemplate':{{'spec':{{'ttlSecondsAfterFinished':{ttl}}}}}";
        cluster.Set("cronjobs", CreateObject("backup", spec, $"'lastScheduleTime':'{cluster.Now}'"));
        await cluster.PollAsync(8);
        Assert.Equal(state, Assert.Single(cluster.Lines).State);
    }

    [Theory]
    [InlineData("403 Forbidden", 0, "no permission to list events")]
    [InlineData("500 Internal Server Error", 1, "cannot list events")]
    public async Task An_error_from_listing_events_is_shown_in_the_status(string response, int up, string message)
    {
        await using var cluster = new FakeCluster();
        cluster.Intercept = target => target.Contains("/events?", StringComparison.Ordinal) ? (response, "") : null;
        await cluster.PollAsync(2);
        Assert.Equal(up, cluster.Agent.GetValue("application.up"));
        Assert.Contains(message, Assert.Single(cluster.Lines).Output, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("succeeded", 3)]
    [InlineData("failed", 13)]
    public async Task A_Job_that_cannot_create_its_next_pod_is_pending(string counter, int minutes)
    {
        await using var cluster = new FakeCluster();
        for (var count = 1; count <= 2; count++)
        {
            cluster.Set("jobs", CreateObject("import", "'parallelism':1", $"'{counter}':{count}"));
            await cluster.PollAsync(2 * minutes);
            Assert.Equal("running", Assert.Single(cluster.Lines).State);
        }

        // One failed poll must not restart the delay.
        cluster.Intercept = _ => ("401 Unauthorized", "");
        await cluster.PollAsync();
        cluster.Intercept = null;
        cluster.Set("events", CreateEvent("Job", "import", "FailedCreate", cluster.Now));
        await cluster.PollAsync(4);
        Assert.Equal(("pods pending", "FailedCreate; the next pod was not created"), (cluster.Lines[0].State, cluster.Lines[0].Output));
    }

    [Fact]
    public async Task A_pod_can_briefly_exceed_its_grace_period()
    {
        await using var cluster = new FakeCluster();

        // The first poll is about 10 s after this time, and has no delay.
        var metadata = $"'deletionTimestamp':'{cluster.Agent.Clock.GetUtcNow().AddSeconds(20):O}',{FormatOwner("StatefulSet", "web")}";
        cluster.Set("statefulsets", CreateObject("web", "'replicas':2", "'availableReplicas':1"));
        cluster.Set("pods", CreateObject("web-0", metadata: metadata));
        await cluster.PollAsync();
        Assert.Equal("progressing", Assert.Single(cluster.Lines).State);

        await cluster.PollAsync(3);
        Assert.Equal("unavailable", Assert.Single(cluster.Lines).State);
    }

    [Fact]
    public async Task A_controller_can_take_twice_the_minimum_ready_time()
    {
        await using var cluster = new FakeCluster();
        var ready = $"'conditions':[{{'type':'Ready','status':'True','lastTransitionTime':'{cluster.Now}'}}]";
        cluster.Set("statefulsets", CreateObject("web", "'replicas':3,'minReadySeconds':300"));
        cluster.Set("pods", CreateObject("web-0", "", ready, $"'creationTimestamp':'{cluster.Now}',{FormatOwner("StatefulSet", "web")}"));
        await cluster.PollAsync(20);
        Assert.Equal("progressing", Assert.Single(cluster.Lines).State);

        await cluster.PollAsync(10);
        Assert.Equal("unavailable", Assert.Single(cluster.Lines).State);
    }

    [Theory]
    [InlineData("statefulsets", "StatefulSet")]
    [InlineData("daemonsets", "DaemonSet")]
    public async Task An_eviction_loop_has_the_reason_from_the_kubelet(string list, string kind)
    {
        await using var cluster = new FakeCluster();
        cluster.Set("nodes", "{'metadata':{'name':'worker'},'status':{'conditions':[{'type':'Ready','status':'True'}]}}");
        cluster.Set(list, CreateObject("web", "'replicas':1", "'desiredNumberScheduled':1"));
        cluster.Set("events", CreateEvent("Pod", "web-0", "Evicted", cluster.Now));
        for (var i = 0; i < 6; i++)
        {
            var metadata = $"'creationTimestamp':'{cluster.Now}',{FormatOwner(kind, "web")}";
            cluster.Set("pods", CreateObject("web-0", "'nodeName':'worker'", "'phase':'Pending'", metadata));
            await cluster.PollAsync();
        }

        Assert.Equal("Evicted; a pod is repeatedly evicted or deleted on node worker", cluster.Lines[0].Output);
    }

    [Theory]
    [InlineData("deployments", "web-5b48fbd49c", 1, 60, "unavailable")]
    [InlineData("statefulsets", "web", 1, 60, "unavailable")]
    [InlineData("deployments", "web-5b48fbd49c", 2, 60, "available")]
    [InlineData("deployments", "web-5b48fbd49c", 1, 1, "available")]
    [InlineData("deployments", "web-5b48fbd49c", 1, 600, "available")]
    [InlineData("deployments", "web-migrate", 1, 60, "available")]
    public async Task An_eviction_loop_between_polls_is_a_failure(string list, string prefix, int replicas, int seconds, string state)
    {
        await using var cluster = new FakeCluster();
        cluster.Set(list, CreateObject("web", $"'replicas':{replicas}", $"'availableReplicas':{replicas}"));
        cluster.Set("events", CreateEvictions(cluster, $"{prefix}-0", seconds));
        await cluster.PollAsync(2);
        Assert.Equal(state, Assert.Single(cluster.Lines).State);

        await cluster.PollAsync(PollsPerEventList);
        Assert.Equal("available", Assert.Single(cluster.Lines).State);
    }

    [Theory]
    [InlineData(46)]
    [InlineData(47)]
    [InlineData(56)]
    [InlineData(57)]
    [InlineData(58)]
    [InlineData(100)]
    public async Task Evictions_are_attributed_if_the_pod_name_is_truncated(int nameLength)
    {
        await using var cluster = new FakeCluster();
        var name = new string('a', nameLength);
        cluster.Set("deployments", CreateObject(name, "'replicas':1", "'availableReplicas':1"));
        cluster.Set("events", CreateEvictions(cluster, $"{name}-5b48fbd49c-"[..58] + "x2k7q"));
        await cluster.PollAsync();
        Assert.Equal("unavailable", Assert.Single(cluster.Lines).State);
    }

    [Theory]
    [InlineData("Normal", 3, 0)]
    [InlineData("Warning", 1, 0)]
    [InlineData("Warning", 3, 2)]
    public async Task Drains_repeated_events_and_past_eviction_loops_are_not_failures(string type, int podCount, int ageMinutes)
    {
        await using var cluster = new FakeCluster();
        cluster.Set("statefulsets", CreateObject("web", "'replicas':1", "'availableReplicas':1"));
        cluster.Set("events", CreateEvictions(cluster, "web-0", podCount: podCount));
        cluster.Intercept = target => type == "Normal" && target.Contains("type%3DWarning", StringComparison.Ordinal)
            ? CreatePage([])
            : null;
        cluster.Agent.Clock.Advance(TimeSpan.FromMinutes(ageMinutes));
        await cluster.PollAsync();
        Assert.Equal("available", Assert.Single(cluster.Lines).State);
    }

    [Fact]
    public async Task An_eviction_loop_is_kept_for_15_minutes_if_events_cannot_be_listed()
    {
        await using var cluster = new FakeCluster();
        cluster.Set("statefulsets", CreateObject("web", "'replicas':1", "'availableReplicas':1"));
        cluster.Set("events", CreateEvictions(cluster, "web-0"));
        await cluster.PollAsync();
        cluster.Intercept = target => target.Contains("/events?", StringComparison.Ordinal) ? ("500 Internal Server Error", "") : null;
        await cluster.PollAsync(2 * PollsPerEventList);
        Assert.Equal(1, cluster.Agent.GetValue("kubernetes.workload.unavailable"));

        await cluster.PollAsync(PollsPerEventList + 1);
        Assert.Equal(0, cluster.Agent.GetValue("kubernetes.workload.unavailable"));
    }

    [Fact]
    public async Task A_stuck_DaemonSet_rollout_names_the_nodes_that_are_not_ready()
    {
        await using var cluster = new FakeCluster();
        cluster.Set("daemonsets", CreateObject("proxy", "", "'desiredNumberScheduled':1,'currentNumberScheduled':1,'numberAvailable':1"));
        cluster.Set("pods", CreateObject("proxy-x", "'nodeName':'worker'", "", FormatOwner("DaemonSet", "proxy")));
        await cluster.PollAsync();
        Assert.Equal("outdated pods are not being replaced; NodeNotReady: worker", Assert.Single(cluster.Lines).Output);
    }

    [Fact]
    public async Task A_rollout_stays_stuck_until_a_pod_is_created()
    {
        await using var cluster = new FakeCluster();
        const string Starting = "'containerStatuses':[{'state':{'running':{}}}]";
        var owner = FormatOwner("StatefulSet", "web");
        cluster.Set("statefulsets", CreateObject("web", "'replicas':1", "'availableReplicas':1,'updateRevision':'b'"));
        foreach (var status in new[] { "'conditions':[{'type':'Ready','status':'True'}]", Starting })
        {
            cluster.Set("pods", CreateObject("web-0", "", status, owner));
            await cluster.PollAsync();
            Assert.Equal("rollout stuck", Assert.Single(cluster.Lines).State);
        }

        cluster.Set("pods", CreateObject("web-0", "", Starting, $"'creationTimestamp':'{cluster.Now}',{owner}"));
        await cluster.PollAsync();
        Assert.Equal("progressing", Assert.Single(cluster.Lines).State);
    }

    [Theory]
    [InlineData(1, true)]
    [InlineData(6, false)]
    public async Task Delays_restart_after_a_long_API_outage(int failedPolls, bool isFailure)
    {
        await using var cluster = new FakeCluster();
        var start = cluster.Agent.Clock.GetUtcNow().AddHours(-1);
        await ScheduleAsync(0);
        cluster.Set("deployments", CreateObject("web", "'replicas':1"));
        await ScheduleAsync(1);

        cluster.Intercept = _ => ("401 Unauthorized", "");
        await cluster.PollAsync(failedPolls);
        cluster.Intercept = null;
        await ScheduleAsync(10);
        Assert.Equal([isFailure, isFailure], cluster.Lines.Select(line => line.HasProblem));

        Task ScheduleAsync(int minute)
        {
            var status = $"'lastScheduleTime':'{start.AddMinutes(minute):O}'";
            cluster.Set("cronjobs", CreateObject("backup", "'concurrencyPolicy':'Replace'", status));
            return cluster.PollAsync();
        }
    }

    [Fact]
    public async Task A_crash_loop_without_a_last_state_has_no_exit_code()
    {
        await using var cluster = new FakeCluster();
        const string Status = "'containerStatuses':[{'name':'app','state':{'waiting':{'reason':'CrashLoopBackOff'}}}]";
        cluster.Set("statefulsets", CreateObject("web", "'replicas':1"));
        cluster.Set("pods", CreateObject("web-0", "", Status, FormatOwner("StatefulSet", "web")));
        await cluster.PollAsync();
        Assert.Equal("CrashLoopBackOff: container app exited", Assert.Single(cluster.Lines).Output);
    }

    private static string[] CreateEvictions(FakeCluster cluster, string podName, int intervalSeconds = 60, int podCount = 3)
    {
        var now = cluster.Agent.Clock.GetUtcNow();
        return [.. Enumerable.Range(0, 3)
            .Select(i => CreateEvent("Pod", podName, "Evicted", $"{now.AddSeconds(-i * intervalSeconds):O}", uid: i % podCount))];
    }

    private static string CreateEvent(string kind, string name, string reason, string time, int uid = 0) =>
        $"{{'involvedObject':{{'namespace':'shop','kind':'{kind}','name':'{name}','uid':'{uid}'}},"
        + $"'reason':'{reason}','firstTimestamp':'{time}','lastTimestamp':'{time}'}}";
}
