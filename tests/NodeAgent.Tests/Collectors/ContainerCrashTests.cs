using System.Text.Json;
using ClusterMonitor.NodeAgent.Helper;
using ClusterMonitor.NodeAgent.Tests.Helper;

namespace ClusterMonitor.NodeAgent.Tests.Collectors;

[LinuxOnly]
public sealed class ContainerCrashTests : IDisposable
{
    private const string CrashedSeries = "container.crashed{container=shop}";

    private readonly ContainerHost _host = new();
    private readonly FakeDocker _docker;

    public ContainerCrashTests() => _docker = new FakeDocker(_host.Files.Root, _host.Clock);

    public void Dispose()
    {
        _docker.Dispose();
        _host.Dispose();
    }

    [Theory]
    [InlineData("on-failure", null, 1, true)]
    [InlineData("no", "False", 1, true)]
    [InlineData("no", "False", 137, true)]
    [InlineData("no", "False", 0, false)]
    [InlineData("no", "False", 143, false)]
    [InlineData("no", null, 1, false)]
    [InlineData("on-failure", "True", 1, false)]
    public void Only_an_error_exit_of_a_service_is_a_crash(string restartPolicy, string? composeOneOff, int exitCode, bool isCrash)
    {
        var shop = Start(restartPolicy, composeOneOff);
        _docker.Exit(shop, exitCode);
        _host.RemoveCgroup(GetCgroupPath(shop));
        _host.CollectFor(40);
        Assert.Equal(isCrash ? 1 : 0, _host.Values.GetValueOrDefault(CrashedSeries));
    }

    [Theory]
    [InlineData(1)]
    [InlineData(137)]
    public void Stopped_service_is_not_a_crash(int exitCode)
    {
        var shop = Start("unless-stopped");
        _docker.Stop(shop, exitCode);
        _host.RemoveCgroup(GetCgroupPath(shop));
        _host.CollectFor(70);
        Assert.DoesNotContain(CrashedSeries, _host.Values.Keys);
    }

    [Fact]
    public void Service_that_is_waiting_for_its_restart_is_not_a_crash()
    {
        var shop = Start("always");
        _docker.Exit(shop, 1, restart: true);
        _host.RemoveCgroup(GetCgroupPath(shop));
        _host.CollectFor(70);
        Assert.DoesNotContain(CrashedSeries, _host.Values.Keys);
    }

    [Theory]
    [InlineData("remove")]
    [InlineData("start")]
    [InlineData("start stop")]
    public void Crash_outlasts_an_agent_restart_and_ends_when_the_container_is_started_or_removed(string actions)
    {
        var shop = Start("on-failure");
        _docker.Exit(shop, 1);
        _host.RemoveCgroup(GetCgroupPath(shop));
        _host.CollectFor(40);
        _host.RestartAgent();
        _host.CollectFor(3);
        Assert.Equal(1, _host.Values[CrashedSeries]);

        foreach (var action in actions.Split(' '))
        {
            Action<DockerContainer> apply = action switch { "remove" => _docker.Remove, "start" => _docker.Start, _ => Stop };
            apply(shop);
        }

        _host.CollectFor(40);
        Assert.Equal(0, _host.Values[CrashedSeries]);

        void Stop(DockerContainer container) => _docker.Stop(container, 137);
    }

    [Fact]
    public void Replacement_that_crashes_before_it_is_measured_is_reported_under_the_same_name_for_hours()
    {
        var previous = Start("no", "False");
        _docker.Stop(previous, 0);
        _host.RemoveCgroup(GetCgroupPath(previous));
        _docker.Remove(previous);
        var shop = _docker.Run("shop");
        shop.Labels["com.docker.compose.oneoff"] = "False";
        _docker.Exit(shop, 1);
        _host.CollectFor(2 * 3600);
        Assert.Equal(["shop"], _host.Containers);
        Assert.Equal(1, _host.Values[CrashedSeries]);
    }

    [Fact]
    public void Crash_is_still_reported_if_it_cannot_be_saved()
    {
        Directory.CreateDirectory(_host.CrashFile);
        var shop = Start("on-failure");
        _docker.Exit(shop, 1);
        _host.RemoveCgroup(GetCgroupPath(shop));
        _host.CollectFor(40);
        Assert.Equal(1, _host.Values[CrashedSeries]);
        Assert.Contains(_host.CrashFile, Assert.Single(_host.Collector.Errors).Text, StringComparison.Ordinal);
    }

    [Fact]
    public void Container_that_fails_to_start_after_a_reboot_is_down_until_it_starts()
    {
        var shop = Start("always");
        _docker.Stop(shop, 137);
        _host.RemoveCgroup(GetCgroupPath(shop));
        _host.CollectFor(40);

        shop.Error = "driver failed programming external connectivity: address already in use";
        _docker.ClearEvents();
        _host.RestartAgent();
        _host.CollectFor(5);
        Assert.Equal(1, _host.Values[CrashedSeries]);
        Assert.EndsWith(shop.Error, _host.GetReason("shop", "failure"), StringComparison.Ordinal);

        _docker.Start(shop);
        _host.CollectFor(40);
        Assert.Equal(0, _host.Values[CrashedSeries]);
        Assert.Null(_host.GetReason("shop", "failure"));
    }

    [Theory]
    [InlineData("on-failure", 3, 1, false, "it crashed with exit code 1")]
    [InlineData("on-failure", 0, 139, false, "it crashed with exit code 139")]
    [InlineData("on-failure", 0, 137, true, "it was OOM-killed (exit code 137)")]
    [InlineData("on-failure", 0, 137, false, null)]
    [InlineData("on-failure", 2, 1, false, null)]
    [InlineData("always", 0, 139, true, null)]
    [InlineData("no", 0, 139, false, null)]
    public void Exit_before_the_agent_started_is_a_crash_if_the_state_proves_it(
        string policy, int restarts, int exitCode, bool isOomKilled, string? reason)
    {
        var shop = _docker.Run("shop");
        _docker.Exit(shop, exitCode);
        (shop.RestartPolicy, shop.MaximumRetryCount, shop.RestartCount, shop.IsOomKilled) = (policy, 3, restarts, isOomKilled);
        _docker.ClearEvents();
        _host.CollectFor(5);
        Assert.Equal(reason, _host.GetReason("shop", "failure"));
        Assert.Equal(reason is null ? 0 : 1, _host.Values.GetValueOrDefault(CrashedSeries));
    }

    [Fact]
    public void Crash_during_a_manual_stop_is_ignored_even_after_an_agent_restart()
    {
        var shop = Start("on-failure");
        _docker.Stop(shop, 139);
        _host.RemoveCgroup(GetCgroupPath(shop));
        _host.CollectFor(40);
        _docker.ClearEvents();
        _host.RestartAgent();
        _host.CollectFor(40);
        Assert.DoesNotContain(CrashedSeries, _host.Values.Keys);
    }

    [Fact]
    public void Failing_engine_is_reported_and_its_crash_is_unknown_while_another_engine_responds()
    {
        using var rootless = new FakeDocker(_host.Files.Root, _host.Clock, "run/user/1000/docker.sock", firstId: 100);
        _host.AddCgroup(GetCgroupPath(rootless.Run("blog", "healthy")));
        var shop = Start("on-failure");
        _docker.Exit(shop, 1);
        _host.RemoveCgroup(GetCgroupPath(shop));
        _host.CollectFor(40);

        _docker.ShouldFailRequests = true;
        AssertUnknown();
        _host.RestartAgent();
        AssertUnknown();

        _docker.ShouldFailRequests = false;
        _host.CollectFor(40);
        Assert.Equal(1, _host.Values[CrashedSeries]);
        Assert.Empty(_host.Collector.Errors);

        void AssertUnknown()
        {
            _host.CollectFor(100);
            Assert.Equal(MetricValue.Missing, _host.Values[CrashedSeries]);
            Assert.Equal(0, _host.Values["container.unhealthy{container=blog}"]);
            Assert.Equal($"container engine {_host.Files.Root}/run/docker.sock", Assert.Single(_host.Collector.Errors).Source);
        }
    }

    [Fact]
    public void Events_during_an_outage_are_read_when_the_engine_responds_again()
    {
        using var rootless = new FakeDocker(_host.Files.Root, _host.Clock, "run/user/1000/docker.sock", firstId: 100);
        var shop = Start("no", "False");
        _docker.ShouldFailRequests = true;
        _docker.Exit(shop, 1);
        _host.RemoveCgroup(GetCgroupPath(shop));
        _host.CollectFor(480);
        _docker.ShouldFailRequests = false;
        _host.CollectFor(40);
        Assert.Equal(1, _host.Values[CrashedSeries]);
    }

    [Theory]
    [InlineData("5.0.0-dev", "on-failure", 1, 0, false, false, "Failed")]
    [InlineData("4.7.0", "on-failure", 137, 2, true, false, "Stopped")]
    [InlineData("4.3.1", "on-failure", 1, 1, false, false, "Stopped")]
    [InlineData("4.3.1", "on-failure", 1, 2, false, false, "Failed")]
    [InlineData("5.4.2", "on-failure", 137, 0, false, true, "Ambiguous")]
    [InlineData("5.4.2", "always", 0, 0, false, true, "Failed")]
    [InlineData("4.3.1", "always", 0, 0, false, true, "Failed")]
    [InlineData("4.3.1", "always", 0, 0, false, false, "Stopped")]
    [InlineData("5.7.1", "unless-stopped", 0, 0, false, true, null)]
    [InlineData("5.8.0", "unless-stopped", 0, 0, false, true, "Failed")]
    [InlineData("5.8.0", "unless-stopped", 0, 0, true, true, "Stopped")]
    public void Podman_failure_requires_evidence_that_the_container_was_not_stopped(
        string version, string policy, int exitCode, int restarts, bool isStoppedByUser, bool hasRebooted, string? expected)
    {
        var startedAt = DateTimeOffset.FromUnixTimeSeconds(1_700_000_000);
        var details = JsonSerializer.SerializeToElement(new
        {
            State = new { ExitCode = exitCode, StoppedByUser = isStoppedByUser, StartedAt = startedAt },
            RestartCount = restarts,
            HostConfig = new { RestartPolicy = new { Name = policy, MaximumRetryCount = 2 } },
        });
        var bootTime = startedAt.AddHours(hasRebooted ? 1 : -1);
        Assert.Equal(expected, ContainerExitClassifier.ClassifyPodman(details, version, bootTime)?.Kind.ToString());
    }

    /// <summary>The host booted in 2020.</summary>
    [Theory]
    [InlineData("4.9.3", """ "StartedAt":"2021-01-01T00:00:00Z","StoppedByUser":true,"Error":"address in use" """, "Stopped")]
    [InlineData("4.9.3", """ "StartedAt":"0001-01-01T00:00:00Z","Error":"address in use" """, "StartFailed")]
    [InlineData("5.3.0", """ "StartedAt":"2021-01-01T00:00:00Z","StoppedByUser":true,"Error":"address in use" """, "StartFailed")]
    [InlineData("5.4.2", """ "StartedAt":"2021-01-01T00:00:00Z","StoppedByUser":true,"Health":{"Status":"healthy"} """, "Stopped")]
    [InlineData("5.4.2", """ "StoppedByUser":true,"Health":{"Status":"unhealthy"} """, "StoppedByEngine")]
    [InlineData("4.3.1", """ "StartedAt":"2019-01-01T00:00:00Z","FinishedAt":"2021-01-01T00:00:00Z" """, "Stopped")]
    public void Podman_manual_stop_is_distinguished_from_similar_states(string version, string state, string expected)
    {
        var details = JsonElement.Parse($$"""
            { "State": { {{state}} }, "Config": { "HealthcheckOnFailureAction": "kill" },
              "HostConfig": { "RestartPolicy": { "Name": "always" } } }
            """);
        var bootTime = new DateTimeOffset(2020, 1, 1, 0, 0, 0, TimeSpan.Zero);
        Assert.Equal(expected, ContainerExitClassifier.ClassifyPodman(details, version, bootTime)?.Kind.ToString());
    }

    /// <summary>After a failed restart, daemon/monitor.go restores the code of the last exit.</summary>
    [Fact]
    public void Failed_restart_after_a_normal_exit_is_a_crash()
    {
        var shop = Start("always");
        _docker.Exit(shop, 0);
        shop.Error = "address already in use";
        _host.RemoveCgroup(GetCgroupPath(shop));
        _host.CollectFor(40);
        Assert.Equal(1, _host.Values[CrashedSeries]);
    }

    [Fact]
    public void Container_that_cannot_be_inspected_is_reported_and_does_not_hide_the_others()
    {
        var damaged = _docker.Run("old");
        _docker.Stop(damaged, 137);
        damaged.IsDamaged = true;
        var shop = Start("on-failure");
        _docker.Exit(shop, 1);
        _host.RemoveCgroup(GetCgroupPath(shop));
        _host.CollectFor(40);
        Assert.Equal(1, _host.Values[CrashedSeries]);
        Assert.Contains("old: the engine cannot inspect it", Assert.Single(_host.Collector.Errors).Text, StringComparison.Ordinal);
    }

    [Fact]
    public void Engine_that_has_only_ever_returned_errors_is_reported()
    {
        _docker.ShouldFailRequests = true;
        Start("always");
        _host.CollectFor(100);
        Assert.Equal($"container engine {_host.Files.Root}/run/docker.sock", Assert.Single(_host.Collector.Errors).Source);
    }

    private static string GetCgroupPath(DockerContainer container) => $"system.slice/docker-{container.Id}.scope";

    private DockerContainer Start(string restartPolicy, string? composeOneOff = null)
    {
        var container = _docker.Run("shop");
        container.RestartPolicy = restartPolicy;
        container.Labels["com.docker.compose.service"] = "shop";
        if (composeOneOff is not null)
        {
            container.Labels["com.docker.compose.oneoff"] = composeOneOff;
        }

        _host.AddCgroup(GetCgroupPath(container));
        _host.CollectFor(5);
        return container;
    }
}
