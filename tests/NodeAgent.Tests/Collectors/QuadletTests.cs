using ClusterMonitor.NodeAgent.Helper;
using ClusterMonitor.NodeAgent.Tests.Helper;

namespace ClusterMonitor.NodeAgent.Tests.Collectors;

[LinuxOnly]
public sealed class QuadletTests : IDisposable
{
    private const string CrashedSeries = "container.crashed{container=blog}";

    private readonly ContainerHost _host = new();

    public void Dispose() => _host.Dispose();

    /// <summary>The main process starts at 100 and exits at 300.</summary>
    [Theory]
    [InlineData("exit-code", 139, 301, "it crashed with exit code 139")]
    [InlineData("exit-code", 137, 301, "it crashed with exit code 137")]
    [InlineData("exit-code", 126, 0, "it failed to start with exit code 126")]
    [InlineData("oom-kill", 137, 299, "it was OOM-killed (exit code 137)")]
    [InlineData("watchdog", 134, 200, "its watchdog timed out")]
    [InlineData("exit-code", 137, 200, null)]
    [InlineData("exit-code", 143, 301, null)]
    public void Failed_unit_is_a_crash_unless_it_was_stopped(string result, int status, int deactivatedAt, string? reason)
    {
        var container = QuadletReader.Parse(FormatUnit("failed", result, status, deactivatedAt)).SingleOrDefault();
        Assert.Equal(reason is null ? null : $"{reason} (user unit blog.service)", container?.Exit?.Reason);
    }

    /// <summary>The states follow service.c in systemd.</summary>
    [Theory]
    [InlineData("container", "activating auto-restart exit-code", "", "it failed, and systemd is trying to restart it")]
    [InlineData("container", "activating start success", "NRestarts=4", "it failed, and systemd is trying to restart it")]
    [InlineData("container", "deactivating stop-post exit-code", "NRestarts=4", "it failed, and systemd is trying to restart it")]
    [InlineData("container", "activating auto-restart success", "NRestarts=4", null)]
    [InlineData("container", "activating start success", "NRestarts=0", null)]
    [InlineData("container", "deactivating stop success", "NRestarts=4", null)]
    [InlineData("container", "active running success", "NRestarts=4", null)]
    [InlineData("container", "failed failed exit-code", "ActiveExitTimestampMonotonic=9", "it failed to start with result exit-code")]
    [InlineData("kube", "failed failed exit-code", "ExecMainStatus=125", "it failed to start with exit code 125")]
    [InlineData("container", "inactive dead success", "Requires=app.slice app-image.service", "its dependency app-image.service failed")]
    [InlineData("container", "inactive dead success", "Requires=app.slice", null)]
    public void Unit_is_down_while_it_cannot_start(string extension, string states, string property, string? reason)
    {
        var state = states.Split(' ');
        var output = $"""
            Id=blog.service
            SourcePath=/home/app/.config/containers/systemd/blog.{extension}
            ActiveState={state[0]}
            SubState={state[1]}
            Result={state[2]}
            {property}

            Id=app-image.service
            SourcePath=/home/app/.config/containers/systemd/app.image
            ActiveState=failed
            """;
        var container = QuadletReader.Parse(output).SingleOrDefault();
        Assert.Equal(reason is null ? null : $"{reason} (user unit blog.service)", container?.Exit?.Reason);
    }

    [Fact]
    public void Failed_rootless_Quadlet_is_down_without_a_container_or_an_API_socket()
    {
        _host.Files.WithFile("usr/lib/systemd/user-generators/podman-user-generator", "")
            .WithFile("run/user/1000/systemd/private", "")
            .WithFile("run/user/1000/systemd/generator/blog.service", "")
            .WithFile("usr/bin/setpriv", $"#!/bin/sh\nexec cat '{_host.Files.Root}/units'\n")
            .WithFile("units", FormatUnit("failed", "exit-code", 139, 301));
        File.SetUnixFileMode($"{_host.Files.Root}/usr/bin/setpriv", UnixFileMode.UserRead | UnixFileMode.UserExecute);
        _host.CollectFor(5);
        Assert.Equal(1, _host.Values[CrashedSeries]);

        File.Delete($"{_host.Files.Root}/units");
        _host.CollectFor(100);
        Assert.Equal(MetricValue.Missing, _host.Values[CrashedSeries]);
        Assert.Contains("systemctl --user show", Assert.Single(_host.Collector.Errors).Text, StringComparison.Ordinal);

        _host.Files.WithFile("units", FormatUnit("active", "success", 0, 50));
        _host.CollectFor(160);
        Assert.Equal(0, _host.Values[CrashedSeries]);
    }

    private static string FormatUnit(string state, string result, int status, int deactivatedAt) => $$"""
        Result={{result}}
        ExecMainStartTimestampMonotonic=100
        ExecMainExitTimestampMonotonic=300
        ExecMainCode=1
        ExecMainStatus={{status}}
        ExecStart={ path=/usr/bin/podman ; argv[]=/usr/bin/podman run --name blog --replace --rm -d localhost/busybox:1 ; pid=0 }
        Id=blog.service
        ActiveState={{state}}
        SourcePath=/home/app/.config/containers/systemd/blog.container
        ActiveExitTimestampMonotonic={{deactivatedAt}}
        InvocationID=0f3c5d7e9a1b4c2d8e6f0a1b2c3d4e5f

        Result=exit-code
        ExecMainStatus=1
        Id=data-volume.service
        ActiveState=failed
        SourcePath=/home/app/.config/containers/systemd/data.volume
        """;
}
