using Tmds.DBus.Protocol;
using Properties = System.Collections.Generic.Dictionary<string, Tmds.DBus.Protocol.VariantValue>;

namespace ClusterMonitor.NodeAgent.Collectors.Linux.Systemd;

/// <summary>Queries systemd over D-Bus, which requires no privileges. See org.freedesktop.systemd1(5).</summary>
/// <param name="root">The mount point of the host root file system, without a trailing slash.</param>
internal sealed class SystemdBusClient(string root, TimeProvider time) : ISystemdClient
{
    private const string ServiceName = "org.freedesktop.systemd1";
    private const string ManagerPath = "/org/freedesktop/systemd1";
    private const string ManagerInterface = "org.freedesktop.systemd1.Manager";
    private const string UnitInterface = "org.freedesktop.systemd1.Unit";
    private const string PropertiesInterface = "org.freedesktop.DBus.Properties";
    private const string AllInterfaces = "";
    private const int CldKilled = 2; // CLD_KILLED in waitid(2). CLD_DUMPED is 3.

    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(20);

    private readonly string _socketPath = $"{root}/run/dbus/system_bus_socket";
    private DBusConnection? _connection;

    public event Action<ServiceChange>? ServiceChanged;

    public event Action<UnitState>? UnitChanged;

    /// <summary>Gets whether the host was booted with systemd and the system bus socket exists. See sd_booted(3).</summary>
    public bool IsAvailable => Directory.Exists($"{root}/run/systemd/system") && File.Exists(_socketPath);

    public async Task<List<SystemdUnit>> ListUnitsAsync()
    {
        try
        {
            return await ListAsync().ConfigureAwait(false);
        }
        catch (DBusConnectionClosedException)
        {
            // The bus was restarted since the last call. The retry opens a new connection.
            return await ListAsync().ConfigureAwait(false);
        }

        Task<List<SystemdUnit>> ListAsync() => CallAsync(ManagerPath, ManagerInterface, "ListUnits", null, ReadUnits);
    }

    public async Task<string?> ResolveUnitPathAsync(string name)
    {
        try
        {
            return await CallAsync(
                ManagerPath, ManagerInterface, "LoadUnit", name, static (m, _) => m.GetBodyReader().ReadObjectPathAsString())
                .ConfigureAwait(false);
        }
        catch (DBusErrorReplyException e) when (e.ErrorName == "org.freedesktop.DBus.Error.InvalidArgs")
        {
            return null;
        }
    }

    public async Task<UnitState> GetUnitStateAsync(SystemdUnit unit) =>
        ToUnitState(unit.Name, unit.Path, await GetAllAsync(unit.Path, UnitInterface).ConfigureAwait(false));

    public async Task<SystemdTimer> GetTimerAsync(SystemdUnit timer)
    {
        // The Unit interface has about a hundred properties, none of which are needed for a waiting timer.
        var properties = await GetAllAsync(timer.Path, timer.SubState == "waiting" ? $"{ServiceName}.Timer" : AllInterfaces)
            .ConfigureAwait(false);
        var monotonic = GetItems(properties, "TimersMonotonic")
            .Where(t => t.GetItem(0).GetString() is "OnUnitActiveUSec" or "OnUnitInactiveUSec")
            .Select(t => (long?)GetMilliseconds(t.GetItem(1)));
        var calendar = GetItems(properties, "TimersCalendar")
            .Select(t => CalendarIntervalEstimator.EstimateMaxIntervalMs(t.GetItem(1).GetString()));
        var next = new SystemdTime(
            GetMilliseconds(properties, "NextElapseUSecRealtime"), GetMilliseconds(properties, "NextElapseUSecMonotonic"));
        return new SystemdTimer(GetString(properties, "Unit"), GetTimestamp(properties, "LastTriggerUSec"), next)
        {
            IntervalMs = monotonic.Concat(calendar).Min(),
            AccuracyMs = GetMilliseconds(properties, "AccuracyUSec"),
            RandomizedDelayMs = GetMilliseconds(properties, "RandomizedDelayUSec"),
            StateChangedAtMonotonicMs = Math.Max(GetTimestamp(properties, "ActiveEnterTimestamp")
                .MonotonicMs, GetTimestamp(properties, "InactiveEnterTimestamp").MonotonicMs),
            IsSkipped = GetSkippedAtMs(properties) > 0,
            WantedBy = [.. GetItems(properties, "WantedBy").Concat(GetItems(properties, "RequiredBy")).Select(name => name.GetString())],
        };
    }

    public async Task<TriggeredUnit> GetTriggeredUnitAsync(SystemdUnit unit)
    {
        // Fetch all properties in a single call so that they describe the same run.
        var properties = await GetAllAsync(unit.Path, AllInterfaces).ConfigureAwait(false);
        var state = GetString(properties, "ActiveState");
        var remainsAfterExit = state == "active" && GetString(properties, "SubState") != "running";
        var exitCode = properties.TryGetValue("ExecMainStatus", out var status)
            ? status.GetInt32() + (properties["ExecMainCode"].GetInt32() >= CldKilled ? 128 : 0)
            : 0;
        var endedAt = GetTimestamp(properties, remainsAfterExit ? "ActiveEnterTimestamp" : "InactiveEnterTimestamp");

        // Target units do not have a Result property.
        var result = GetString(properties, "Result") is { Length: > 0 } text ? text : "success";
        return new TriggeredUnit(GetTimestamp(properties, "InactiveExitTimestamp"), endedAt, result, exitCode)
        {
            IsRunning = !remainsAfterExit && state is not ("inactive" or "failed"),
            HasJob = properties.TryGetValue("Job", out var job) && job.GetItem(0).GetUInt32() != 0,
            IsDaemon = GetString(properties, "Restart") == "always",
            SkippedAtMonotonicMs = GetSkippedAtMs(properties),
        };
    }

    public async Task<ServiceExit> GetServiceExitAsync(SystemdUnit service)
    {
        var properties = await GetAllAsync(service.Path, $"{ServiceName}.Service").ConfigureAwait(false);
        var limit = properties.TryGetValue("MemoryMax", out var max) ? max.GetUInt64() : ulong.MaxValue;
        return new ServiceExit(
            GetString(properties, "Result"),
            properties.TryGetValue("ExecMainStatus", out var status) ? status.GetInt32() : 0,
            properties.TryGetValue("ExecMainCode", out var code) && code.GetInt32() >= CldKilled,
            limit > long.MaxValue ? 0 : (long)limit);
    }

    public void Dispose() => Interlocked.Exchange(ref _connection, null)?.Dispose();

    private static long GetSkippedAtMs(Properties properties) =>
        properties.TryGetValue("ConditionResult", out var conditionResult) && !conditionResult.GetBool()
            ? GetTimestamp(properties, "ConditionTimestamp").MonotonicMs
            : 0;

    // The available properties depend on the unit type and the systemd version.
    private static string GetString(Properties properties, string name) =>
        properties.TryGetValue(name, out var value) ? value.GetString() : "";

    private static IEnumerable<VariantValue> GetItems(Properties properties, string name) =>
        properties.TryGetValue(name, out var array) ? Enumerable.Range(0, array.Count).Select(i => array.GetItem(i)) : [];

    private static SystemdTime GetTimestamp(Properties properties, string name) =>
        new(GetMilliseconds(properties, name), GetMilliseconds(properties, name + "Monotonic"));

    private static long GetMilliseconds(Properties properties, string name) =>
        properties.TryGetValue(name, out var value) ? GetMilliseconds(value) : 0;

    private static long GetMilliseconds(VariantValue microseconds) =>
        microseconds.GetUInt64() is not ulong.MaxValue and var us ? (long)(us / 1000) : 0;

    private static List<SystemdUnit> ReadUnits(Message message, object? state)
    {
        var body = message.GetBodyReader();
        var end = body.ReadArrayStart(DBusType.Struct);
        var units = new List<SystemdUnit>();
        while (body.HasNext(end))
        {
            body.AlignStruct();
            var name = body.ReadString();
            body.ReadStringAsSpan(); // Skip the description.
            var loadState = body.ReadString();
            var active = body.ReadString();
            var subState = body.ReadString();
            body.ReadStringAsSpan(); // Skip the name of the unit that this unit follows.
            var path = body.ReadObjectPathAsString();
            var job = body.ReadUInt32();
            body.ReadStringAsSpan(); // Skip the job type and job path.
            body.ReadObjectPathAsSpan();
            units.Add(new SystemdUnit(name, active, path) { LoadState = loadState, SubState = subState, HasJob = job != 0 });
        }

        return units;
    }

    private static ServiceChange ReadChange(Message message, object? state)
    {
        var body = message.GetBodyReader();
        body.ReadStringAsSpan(); // Skip the interface name.
        var changed = body.ReadDictionaryOfStringToVariantValue();
        return new ServiceChange(
            message.PathAsString ?? "",
            GetString(changed, "Result"),
            changed.TryGetValue("NRestarts", out var count) ? count.GetUInt32() : 0,
            changed.TryGetValue("ExecMainStatus", out var status) ? status.GetInt32() : 0);
    }

    private static UnitState? ReadUnitChange(Message message, object? state)
    {
        // A signal does not contain the unit name. The path encodes it with _XX for other bytes than letters and digits.
        var path = message.PathAsString ?? "";
        if (!path.EndsWith("_2eservice", StringComparison.Ordinal) && !path.EndsWith("_2escope", StringComparison.Ordinal))
        {
            return null;
        }

        var body = message.GetBodyReader();
        body.ReadStringAsSpan(); // Skip the interface name.
        var name = Uri.UnescapeDataString(path[(path.LastIndexOf('/') + 1)..].Replace('_', '%'));
        return ToUnitState(name, path, body.ReadDictionaryOfStringToVariantValue());
    }

    private static UnitState ToUnitState(string name, string path, Properties properties) => new(
        new SystemdUnit(name, GetString(properties, "ActiveState"), path) { SubState = GetString(properties, "SubState") },
        GetMilliseconds(properties, "InactiveExitTimestamp"),
        GetMilliseconds(properties, "ActiveEnterTimestamp"),
        GetMilliseconds(properties, "StateChangeTimestamp"));

    private static MatchRule CreateChangeRule(string interfaceName) => new()
    {
        Type = MessageType.Signal,
        Sender = ServiceName,
        Interface = PropertiesInterface,
        Member = "PropertiesChanged",
        Arg0 = interfaceName,
    };

    private static MessageBuffer CreateMethodCall(DBusConnection bus, string path, string interfaceName, string member, string? argument)
    {
        using var writer = bus.GetMessageWriter();
        writer.WriteMethodCallHeader(ServiceName, path, interfaceName, member, argument is null ? null : "s");
        if (argument is not null)
        {
            writer.WriteString(argument);
        }

        return writer.CreateMessage();
    }

    private Task<Properties> GetAllAsync(string path, string interfaceName) =>
        CallAsync(
            path, PropertiesInterface, "GetAll", interfaceName, static (m, _) => m.GetBodyReader().ReadDictionaryOfStringToVariantValue());

    private async Task<T> CallAsync<T>(string path, string interfaceName, string member, string? argument, MessageValueReader<T> readReply)
    {
        var isConnected = false;
        try
        {
            var bus = _connection ?? await ConnectAsync().WaitAsync(Timeout, time).ConfigureAwait(false);
            isConnected = true;
            return await bus.CallMethodAsync(CreateMethodCall(bus, path, interfaceName, member, argument), readReply)
                .WaitAsync(Timeout, time).ConfigureAwait(false);
        }
        catch (Exception e) when (!isConnected || e is not DBusErrorReplyException)
        {
            Dispose();
            throw;
        }
    }

    /// <summary>
    /// Connects and subscribes to service changes. Polling would miss the cause of a restart because each start resets <c>Result</c>.
    /// </summary>
    private async Task<DBusConnection> ConnectAsync()
    {
        var bus = _connection = new DBusConnection($"unix:path={_socketPath}");
        await bus.ConnectAsync().ConfigureAwait(false);

        // The match rules are removed when the connection closes, so the subscriptions do not need to be disposed.
        await bus.AddMatchAsync<ServiceChange>(
            CreateChangeRule($"{ServiceName}.Service"), ReadChange, OnServiceChanged, emitOnCapturedContext: false).ConfigureAwait(false);
        await bus.AddMatchAsync<UnitState?>(CreateChangeRule(UnitInterface), ReadUnitChange, OnUnitChanged, emitOnCapturedContext: false)
            .ConfigureAwait(false);
        await bus.CallMethodAsync(CreateMethodCall(bus, ManagerPath, ManagerInterface, "Subscribe", null)).ConfigureAwait(false);
        return bus;
    }

    private void OnUnitChanged(Notification<UnitState?> notification)
    {
        // systemd also signals a unit that it has just loaded, which has no timestamps yet.
        if (notification.HasValue && notification.Value is { ChangedMs: > 0, Unit.ActiveState.Length: > 0 } state)
        {
            UnitChanged?.Invoke(state);
        }
    }

    private void OnServiceChanged(Notification<ServiceChange> notification)
    {
        if (notification.HasValue && notification.Value.Result.Length > 0)
        {
            ServiceChanged?.Invoke(notification.Value);
        }
    }
}
