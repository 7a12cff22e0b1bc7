using ClusterMonitor.NodeAgent.Collectors.Linux.Systemd;
using Tmds.DBus.Protocol;

namespace ClusterMonitor.NodeAgent.Tests.Collectors;

public sealed class ServiceStopLogTests : IDisposable
{
    private readonly FakeSystemd _systemd = new();
    private readonly ManualTimeProvider _time = new(DateTimeOffset.UnixEpoch);
    private readonly HashSet<string> _jobUnits = [];
    private readonly ServiceStopLog _log;

    public ServiceStopLogTests() => _log = new ServiceStopLog(_systemd, _time);

    public void Dispose() => _systemd.Dispose();

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task A_stop_is_recorded_once_at_the_time_that_the_service_was_last_running(bool isUnloaded)
    {
        await RunAsync("shop.service", seconds: 40);
        _systemd.SetUnit("shop.service", "deactivating", "stop-sigterm");
        await PollAsync();
        Assert.Empty(_log.Stops);

        _systemd.SetUnit("shop.service", "inactive", "dead");
        if (isUnloaded)
        {
            _systemd.Unload("shop.service");
        }

        await PollAsync();
        await PollAsync();
        Assert.Equal([new UnitStop("shop.service", 40_000)], _log.Stops);
    }

    [Theory]
    [InlineData("shop.service", 60, "failed")]
    [InlineData("shop.service", 30, "inactive")]
    [InlineData("packagekit.service", 60, "inactive")]
    [InlineData("session-1.scope", 60, "inactive")]
    public async Task Failures_short_runs_on_demand_services_and_other_units_are_not_recorded(string name, int seconds, string state)
    {
        _systemd.OnDemandUnits.Add("packagekit.service");
        await RunAsync(name, seconds);
        _systemd.SetUnit(name, state);
        await PollAsync();
        _systemd.Unload(name);
        await PollAsync();

        Assert.Empty(_log.Stops);
    }

    [Fact]
    public async Task A_job_is_recorded_only_if_its_timer_is_unloaded_with_it()
    {
        _jobUnits.UnionWith(["backup.service", "once.service"]);
        await RunAsync("backup.service", seconds: 60);
        await RunAsync("once.service", seconds: 60);
        _systemd.SetUnit("backup.service", "inactive", "dead");
        _systemd.Unload("once.service");
        _jobUnits.Remove("once.service");
        await PollAsync();

        Assert.Equal("once.service", Assert.Single(_log.Stops).Name);
    }

    [Theory]
    [InlineData("inactive", "dead", 1)]
    [InlineData("active", "exited", 0)]
    public async Task The_end_of_a_oneshot_service_is_a_stop_unless_it_remains_active(string state, string subState, int stops)
    {
        await RunAsync("import.service", seconds: 60, "activating", "start");
        _systemd.SetUnit("import.service", state, subState);
        await PollAsync();
        _systemd.Unload("import.service");
        await PollAsync();

        Assert.Equal(stops, _log.Stops.Count);
    }

    [Fact]
    public async Task A_stop_is_recorded_if_systemd_refuses_to_describe_the_unit()
    {
        _systemd.OnDemandFault = new DBusErrorReplyException("org.freedesktop.DBus.Error.AccessDenied", "Access denied");
        await RunAsync("shop.service", seconds: 60);
        _systemd.Unload("shop.service");
        await PollAsync();

        Assert.Equal("shop.service", Assert.Single(_log.Stops).Name);
    }

    [Fact]
    public async Task Only_the_newest_stops_are_kept()
    {
        for (var i = 0; i <= ServiceStopLog.MaxStops; i++)
        {
            await RunAsync($"s{i}.service", seconds: 60);
            _systemd.Unload($"s{i}.service");
        }

        await PollAsync();
        Assert.Equal((ServiceStopLog.MaxStops, "s1.service"), (_log.Stops.Count, _log.Stops[0].Name));
    }

    private async Task RunAsync(string name, int seconds, string state = "active", string subState = "running")
    {
        _systemd.SetUnit(name, state, subState);
        for (var second = 0; second <= seconds; second += 10)
        {
            await PollAsync();
        }
    }

    private async Task PollAsync()
    {
        await _log.UpdateAsync(await _systemd.ListUnitsAsync(), _jobUnits);
        _time.Advance(TimeSpan.FromSeconds(10));
    }
}
