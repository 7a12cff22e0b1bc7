using Tmds.DBus.Protocol;
using Properties = System.Collections.Generic.Dictionary<string, Tmds.DBus.Protocol.VariantValue>;

namespace ClusterMonitor.NodeAgent.Collectors.Linux.Systemd;

/// <summary>Asks systemd over D-Bus, see org.freedesktop.systemd1(5). That takes no rights.</summary>
/// <param name="root">Mount point of the machine's root, without a slash at the end.</param>
internal sealed class SystemdBus(string root, TimeProvider time) : ISystemd
{
    private const string Service = "org.freedesktop.systemd1";
    private const string ManagerPath = "/org/freedesktop/systemd1";
    private const string Manager = "org.freedesktop.systemd1.Manager";
    private const string PropertiesInterface = "org.freedesktop.DBus.Properties";
    private const string AllInterfaces = "";
    private const int Killed = 2; // CLD_KILLED of waitid(2); CLD_DUMPED follows it

    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(20);

    private readonly string _socket = $"{root}/run/dbus/system_bus_socket";
    private DBusConnection? _connection;

    public event Action<ServiceChange>? ServiceChanged;

    /// <summary>See sd_booted(3).</summary>
    public bool IsThere => Directory.Exists($"{root}/run/systemd/system") && File.Exists(_socket);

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

        Task<List<SystemdUnit>> ListAsync() => CallAsync(ManagerPath, Manager, "ListUnits", null, ReadUnits);
    }

    public async Task<string?> ResolveAsync(string name)
    {
        try
        {
            return await CallAsync(ManagerPath, Manager, "LoadUnit", name, static (m, _) => m.GetBodyReader().ReadObjectPathAsString())
                .ConfigureAwait(false);
        }
        catch (DBusErrorReplyException e) when (e.ErrorName == "org.freedesktop.DBus.Error.InvalidArgs")
        {
            return null;
        }
    }

    public async Task<SystemdTimer> TimerAsync(SystemdUnit timer)
    {
        // The Unit interface has about a hundred properties, and a waiting timer needs none of them.
        var all = await GetAllAsync(timer.Path, timer.SubState == "waiting" ? $"{Service}.Timer" : AllInterfaces).ConfigureAwait(false);
        var monotonic = Items(all, "TimersMonotonic")
            .Where(t => t.GetItem(0).GetString() is "OnUnitActiveUSec" or "OnUnitInactiveUSec")
            .Select(t => (long?)Milliseconds(t.GetItem(1)));
        var calendar = Items(all, "TimersCalendar").Select(t => CalendarInterval.MaxMs(t.GetItem(1).GetString()));
        var next = new SystemdTime(Milliseconds(all, "NextElapseUSecRealtime"), Milliseconds(all, "NextElapseUSecMonotonic"));
        return new SystemdTimer(Text(all, "Unit"), Time(all, "LastTriggerUSec"), next)
        {
            IntervalMs = monotonic.Concat(calendar).Min(),
            AccuracyMs = Milliseconds(all, "AccuracyUSec"),
            RandomizedDelayMs = Milliseconds(all, "RandomizedDelayUSec"),
            ChangedMonotonicMs = Math.Max(Time(all, "ActiveEnterTimestamp").MonotonicMs, Time(all, "InactiveEnterTimestamp").MonotonicMs),
            IsSkipped = SkippedAt(all) > 0,
            WantedBy = [.. Items(all, "WantedBy").Concat(Items(all, "RequiredBy")).Select(name => name.GetString())],
        };
    }

    public async Task<TriggeredUnit> TriggeredUnitAsync(SystemdUnit unit)
    {
        // One call, so that all values describe the same run.
        var all = await GetAllAsync(unit.Path, AllInterfaces).ConfigureAwait(false);
        var state = Text(all, "ActiveState");
        var remains = state == "active" && Text(all, "SubState") != "running";
        var code = all.TryGetValue("ExecMainStatus", out var status)
            ? status.GetInt32() + (all["ExecMainCode"].GetInt32() >= Killed ? 128 : 0)
            : 0;
        var ended = Time(all, remains ? "ActiveEnterTimestamp" : "InactiveEnterTimestamp");

        // Targets have no Result.
        var result = Text(all, "Result") is { Length: > 0 } text ? text : "success";
        return new TriggeredUnit(Time(all, "InactiveExitTimestamp"), ended, result, code)
        {
            IsRunning = !remains && state is not ("inactive" or "failed"),
            HasJob = all.TryGetValue("Job", out var job) && job.GetItem(0).GetUInt32() != 0,
            IsDaemon = Text(all, "Restart") == "always",
            SkippedMonotonicMs = SkippedAt(all),
        };
    }

    public void Dispose() => Interlocked.Exchange(ref _connection, null)?.Dispose();

    private static long SkippedAt(Properties all) =>
        all.TryGetValue("ConditionResult", out var passed) && !passed.GetBool() ? Time(all, "ConditionTimestamp").MonotonicMs : 0;

    // Which properties exist depends on the unit's type and on the version of systemd.
    private static string Text(Properties all, string name) => all.TryGetValue(name, out var value) ? value.GetString() : "";

    private static IEnumerable<VariantValue> Items(Properties all, string name) =>
        all.TryGetValue(name, out var array) ? Enumerable.Range(0, array.Count).Select(i => array.GetItem(i)) : [];

    private static SystemdTime Time(Properties all, string name) => new(Milliseconds(all, name), Milliseconds(all, name + "Monotonic"));

    private static long Milliseconds(Properties all, string name) => all.TryGetValue(name, out var value) ? Milliseconds(value) : 0;

    private static long Milliseconds(VariantValue microseconds) =>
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
            body.ReadStringAsSpan(); // description
            var loadState = body.ReadString();
            var active = body.ReadString();
            var subState = body.ReadString();
            body.ReadStringAsSpan(); // a unit that it follows
            var path = body.ReadObjectPathAsString();
            var job = body.ReadUInt32();
            body.ReadStringAsSpan(); // the job's type and path
            body.ReadObjectPathAsSpan();
            units.Add(new SystemdUnit(name, active, path) { LoadState = loadState, SubState = subState, HasJob = job != 0 });
        }

        return units;
    }

    private static ServiceChange ReadChange(Message message, object? state)
    {
        var body = message.GetBodyReader();
        body.ReadStringAsSpan(); // the interface
        var changed = body.ReadDictionaryOfStringToVariantValue();
        return new ServiceChange(
            message.PathAsString ?? "", Text(changed, "Result"), changed.TryGetValue("NRestarts", out var count) ? count.GetUInt32() : 0);
    }

    private static MessageBuffer Call(DBusConnection bus, string path, string type, string member, string? argument)
    {
        using var writer = bus.GetMessageWriter();
        writer.WriteMethodCallHeader(Service, path, type, member, argument is null ? null : "s");
        if (argument is not null)
        {
            writer.WriteString(argument);
        }

        return writer.CreateMessage();
    }

    private Task<Properties> GetAllAsync(string path, string type) =>
        CallAsync(path, PropertiesInterface, "GetAll", type, static (m, _) => m.GetBodyReader().ReadDictionaryOfStringToVariantValue());

    private async Task<T> CallAsync<T>(string path, string type, string member, string? argument, MessageValueReader<T> read)
    {
        var isConnected = false;
        try
        {
            var bus = _connection ?? await ConnectAsync().WaitAsync(Timeout, time).ConfigureAwait(false);
            isConnected = true;
            return await bus.CallMethodAsync(Call(bus, path, type, member, argument), read).WaitAsync(Timeout, time).ConfigureAwait(false);
        }
        catch (Exception e) when (!isConnected || e is not DBusErrorReplyException)
        {
            Dispose();
            throw;
        }
    }

    /// <summary>Subscribes to services. Polling would miss why one restarted, because each start resets its <c>Result</c>.</summary>
    private async Task<DBusConnection> ConnectAsync()
    {
        var bus = _connection = new DBusConnection($"unix:path={_socket}");
        await bus.ConnectAsync().ConfigureAwait(false);
        var rule = new MatchRule
        {
            Type = MessageType.Signal,
            Sender = Service,
            Interface = PropertiesInterface,
            Member = "PropertiesChanged",
            Arg0 = $"{Service}.Service",
        };

        // The match ends with the connection.
        await bus.AddMatchAsync<ServiceChange>(rule, ReadChange, OnChange, emitOnCapturedContext: false).ConfigureAwait(false);
        await bus.CallMethodAsync(Call(bus, ManagerPath, Manager, "Subscribe", null)).ConfigureAwait(false);
        return bus;
    }

    private void OnChange(Notification<ServiceChange> notification)
    {
        if (notification.HasValue && notification.Value.Result.Length > 0)
        {
            ServiceChanged?.Invoke(notification.Value);
        }
    }
}
