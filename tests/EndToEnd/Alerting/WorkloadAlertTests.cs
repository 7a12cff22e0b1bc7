using System.Text.Json;

namespace ClusterMonitor.EndToEnd.Alerting;

/// <summary>Tests the path from systemd and custom metric programs through the agent to the seed's alerts.</summary>
[Slow]
public sealed class WorkloadAlertTests : IAsyncLifetime
{
    private readonly MonitoredFleet _fleet = new();

    public Task InitializeAsync() => Task.CompletedTask;

    public async Task DisposeAsync() => await _fleet.DisposeAsync();

    [FactRequires(SystemdContainer.Requirements)]
    public async Task A_timer_job_fails_only_if_systemd_reports_a_failure()
    {
        await StartSeedAsync("", "--no-agent");
        await using var machine = await StartMachineAsync("""
            job() {
                printf "[Service]\nType=oneshot\n$2\n" >$1.service
                printf '[Timer]\nOnActiveSec=1ms\nOnCalendar=yearly\nAccuracySec=1ms\n' >$1.timer
                systemctl start $1.timer
                while [ "$(systemctl show --value -p InactiveEnterTimestampMonotonic $1)" = 0 ]; do sleep 0.1; done
            }
            job precondition 'ExecStartPre=/bin/false\nExecStart=/bin/true'
            job tolerated 'ExecStart=/bin/false\nSuccessExitStatus=1'
            """);

        var alerts = await WaitForAlertsAsync("job-failed");

        Assert.Equal(["precondition"], alerts.Select(a => a.GetProperty("attributes").GetProperty("job").GetString()));
    }

    [FactRequires(SystemdContainer.Requirements)]
    public async Task A_failed_Podman_health_check_is_not_a_failed_job()
    {
        await StartSeedAsync("", "--no-agent");

        // Podman names the transient timer after the container ID (libpod/healthcheck_linux.go).
        await using var machine = await StartMachineAsync($$"""
            for unit in {{new string('a', 64)}}-1f2e backup; do
                systemd-run --quiet --unit $unit --on-active=1ms --on-unit-inactive=1h --timer-property=AccuracySec=1ms /bin/false
                until systemctl --quiet is-failed $unit.service; do sleep 0.1; done
            done
            """);

        var alerts = await WaitForAlertsAsync("job-failed");

        Assert.Equal(["backup"], alerts.Select(a => a.GetProperty("attributes").GetProperty("job").GetString()));
    }

    [FactRequires(SystemdContainer.Requirements)]
    public async Task A_password_in_the_output_of_a_failed_job_is_redacted()
    {
        await StartSeedAsync("", "--no-agent");
        await using var machine = await SystemdContainer.JoinAsync(_fleet, "web-1", "", _fleet.Port);

        await machine.RunAsync("""
            timeout 180 sh -c 'until [ -S /run/clustermonitor/jobs ]; do sleep 0.1; done'
            /usr/lib/clustermonitor/NodeAgent/NodeAgent job dump -- \
                sh -c 'echo cannot reach postgres://app:Swordfish@db/shop >&2; exit 1' || true
            """);
        var jobs = await Wait.ForAsync(
            "the job's output is listed",
            () => Wait.ForSuccessAsync(() => _fleet.QueryAsync("job", "list", "--json")),
            json => json.Contains("cannot reach", StringComparison.Ordinal));

        Assert.DoesNotContain("Swordfish", jobs, StringComparison.Ordinal);
    }

    [FactRequires(SystemdContainer.Requirements)]
    public async Task An_enabled_timer_that_is_not_active_is_listed_as_stopped()
    {
        await StartSeedAsync("", "--no-agent");
        await using var machine = await StartMachineAsync("""
            printf '[Service]\nType=oneshot\nExecStart=/bin/true\n' >backup.service
            printf '[Timer]\nOnCalendar=yearly\n[Install]\nWantedBy=timers.target\n' >backup.timer
            printf '[Timer]\nOnCalendar=yearly\nUnit=report.service\n' >report.timer
            cp backup.service report.service
            systemctl enable --quiet backup.timer
            systemctl start report.timer
            """);

        var jobs = await Wait.ForAsync(
            "the active timer is listed",
            () => Wait.ForSuccessAsync(() => _fleet.QueryAsync("job", "list", "--json")),
            json => json.Contains("\"report\"", StringComparison.Ordinal));

        var backup = Assert.Single(
            jobs.Split('\n', StringSplitOptions.RemoveEmptyEntries).Select(line => JsonElement.Parse(line)),
            job => job.GetProperty("name").GetString() == "backup");
        Assert.Equal("stopped", backup.GetProperty("state").GetString());
    }

    [FactRequires(SystemdContainer.Requirements)]
    public async Task A_service_in_a_restart_loop_alerts_by_default()
    {
        await StartSeedAsync("", "--no-agent");
        await using var machine = await StartMachineAsync("""
            printf '[Unit]\nStartLimitIntervalSec=0\n[Service]\nExecStart=/bin/false\nRestart=always\nRestartSec=1\n' >shop.service
            systemctl start shop
            """);

        var alert = Assert.Single(await WaitForAlertsAsync("unit-crash-loop"));

        Assert.Equal("shop.service", alert.GetProperty("attributes").GetProperty("unit").GetString());
    }

    [FactRequires(SystemdContainer.Requirements)]
    public async Task A_rule_for_the_alias_of_a_running_service_does_not_fire()
    {
        await StartSeedAsync(
            "rules { alias { unit = store.service, for = 2s }, missing { unit = missing.service, for = 5s } }", "--no-agent");
        await using var machine = await StartMachineAsync("""
            printf '[Service]\nExecStart=/bin/sleep 600\n[Install]\nAlias=store.service\n' >shop.service
            systemctl enable --quiet --now shop.service
            """);

        await WaitForAlertsAsync("missing");

        Assert.Empty(await GetFiringAlertsAsync("alias"));
    }

    [Fact]
    [System.Runtime.Versioning.SupportedOSPlatform("linux")]
    public async Task A_counter_that_is_read_every_few_seconds_has_a_steady_rate()
    {
        const UnixFileMode OwnerOnly = UnixFileMode.UserRead | UnixFileMode.UserWrite | UnixFileMode.UserExecute;
        var directory = Directory.CreateDirectory(Path.Combine(_fleet.Folder, "metrics"), OwnerOnly).FullName;
        var program = Path.Combine(directory, "requests.5s.sh");

        // The value is the time in tenths of a second, so the counter increases by 10 per second.
        await File.WriteAllTextAsync(program, "#!/bin/sh\necho \"requests_total $(date +%s%1N)\"\n");
        File.SetUnixFileMode(program, OwnerOnly);
        var config = Path.Combine(_fleet.Folder, "seed.conf");
        await File.WriteAllTextAsync(
            config, $$"""monitor.agent { metrics = ["{{directory}}"], metrics-socket = "", jobs-socket = "", helper = off }""");
        await StartSeedAsync("rules.steady { metric = requests_total, above = 1, for = 7s }", "--config", config);

        Assert.Single(await WaitForAlertsAsync("steady"));
    }

    private async Task StartSeedAsync(string rules, params string[] args)
    {
        await File.WriteAllTextAsync(Path.Combine(Directory.CreateDirectory(_fleet.Data).FullName, "rules.conf"), rules);
        await _fleet.StartHostedSeedAsync(args);
        await _fleet.GetStatusAsync();
    }

    /// <summary>Runs the script in the unit directory while the agent is stopped, so that its first sample includes all units.</summary>
    private async Task<SystemdContainer> StartMachineAsync(string script)
    {
        var machine = await SystemdContainer.JoinAsync(_fleet, "web-1", "", _fleet.Port);
        try
        {
            await machine.RunAsync($"""
                systemctl stop clustermonitor-agent
                cd /etc/systemd/system
                {script}
                systemctl start clustermonitor-agent
                """);
            return machine;
        }
        catch
        {
            await machine.DisposeAsync();
            throw;
        }
    }

    private Task<List<JsonElement>> WaitForAlertsAsync(string rule) =>
        Wait.ForAsync($"{rule} fires", () => GetFiringAlertsAsync(rule), alerts => alerts.Count > 0);

    private async Task<List<JsonElement>> GetFiringAlertsAsync(string rule) =>
        [.. (await Wait.ForSuccessAsync(() => _fleet.QueryAsync("alert", "list", "--json")))
            .Split('\n', StringSplitOptions.RemoveEmptyEntries)
            .Select(line => JsonDocument.Parse(line).RootElement)
            .Where(a => a.GetProperty("rule").GetString() == rule && a.GetProperty("state").GetString() == "firing")];
}
