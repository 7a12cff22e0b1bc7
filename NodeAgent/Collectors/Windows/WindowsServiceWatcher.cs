namespace ClusterMonitor.NodeAgent.Collectors.Windows;

/// <param name="ProcessId">The ID of the hosting process, which can be shared by several services, or 0 if there is none.</param>
internal sealed record WindowsService(string Name, string Active, int ProcessId) : ServiceUnit(Name, Active);

/// <summary>Tracks Windows services and maps their states to systemd unit states.</summary>
/// <remarks>
/// An automatic service is considered failed if it remains stopped for longer than the grace period. Delayed-start and trigger-start
/// services stop during normal operation, so they are considered failed only if they exited with an error.
/// </remarks>
internal sealed class WindowsServiceWatcher(IWindowsApi windows) : IUnitSource
{
    // The buffer contains a count followed by ENUM_SERVICE_STATUS_PROCESSW entries.
    private const int FirstRowOffset = 8;
    private const int RowSize = 56;
    private const int ServiceTypeOffset = 16;
    private const int StateOffset = 20;
    private const int ExitCodeOffset = 28;
    private const int ProcessIdOffset = 44;

    private const int ServiceStopped = 1;
    private const int UserServiceFlag = 0x40; // SERVICE_USER_SERVICE (per logon session)
    private const int ErrorServiceNeverStarted = 1077;
    private const string ServicesRegistryKey = @"SYSTEM\CurrentControlSet\Services\";

    /// <summary>Allows time for services to start after boot or to be restarted.</summary>
    private static readonly TimeSpan GracePeriod = TimeSpan.FromMinutes(2);

    private readonly Dictionary<string, TimeSpan> _stoppedAt = []; // The system uptime at which each service stopped.
    private byte[] _buffer = [];

    public IReadOnlyList<ServiceUnit> Units { get; private set; } = [];

    public string? LastError { get; private set; }

    public static ServiceRow[] Parse(in WindowsInfoBuffer info)
    {
        var services = new ServiceRow[info.Read<long>(0)];
        for (var i = 0; i < services.Length; i++)
        {
            var offset = FirstRowOffset + (i * RowSize);
            services[i] = new ServiceRow(
                NameSanitizer.Sanitize(info.ReadString(info.Read<long>(offset))),
                info.Read<int>(offset + ServiceTypeOffset),
                info.Read<int>(offset + StateOffset),
                info.Read<int>(offset + ExitCodeOffset),
                info.Read<int>(offset + ProcessIdOffset));
        }

        return services;
    }

    public void Refresh()
    {
        try
        {
            var services = Parse(windows.Query(WindowsInfoClass.Services, ref _buffer));
            Units = [.. services.Select(s => new WindowsService(s.Name, GetActiveState(s), s.ProcessId))];
            LastError = null;
        }
        catch (IOException e)
        {
            LastError = $"cannot list services: {e.Message}";
        }
    }

    /// <summary>Compares names case-insensitively and accepts a ".service" suffix, because rules can use systemd unit names.</summary>
    public bool MatchesName(ServiceUnit unit, string name) =>
        unit.Name.Equals(name, StringComparison.OrdinalIgnoreCase)
            || $"{unit.Name}.service".Equals(name, StringComparison.OrdinalIgnoreCase);

    public void Dispose()
    {
    }

    private string GetActiveState(in ServiceRow service)
    {
        if (service.State != ServiceStopped)
        {
            _stoppedAt.Remove(service.Name);
        }

        return service.State switch
        {
            ServiceStopped => HasFailed(service) ? "failed" : "inactive",
            2 or 5 => "activating",
            3 or 6 => "deactivating",
            7 => "inactive", // SERVICE_PAUSED
            _ => "active",
        };
    }

    private bool HasFailed(in ServiceRow service)
    {
        if (!_stoppedAt.TryGetValue(service.Name, out var stoppedAt))
        {
            // On the first poll, assume that the service has been stopped since boot.
            stoppedAt = _stoppedAt[service.Name] = Units.Count == 0 ? TimeSpan.Zero : windows.Uptime;
        }

        return windows.Uptime - stoppedAt >= GracePeriod && (service.Type & UserServiceFlag) == 0 && GetStartMode(service.Name) switch
        {
            StartMode.Automatic => true,
            StartMode.Delayed => service.ExitCode is not (0 or ErrorServiceNeverStarted),
            _ => false,
        };
    }

    private StartMode GetStartMode(string name) =>
        windows.GetRegistryValue(ServicesRegistryKey + name, "Start") != "2" ? StartMode.Manual
            : windows.GetRegistryValue(ServicesRegistryKey + name, "DelayedAutostart") == "1"
                || windows.GetRegistryValue($@"{ServicesRegistryKey}{name}\TriggerInfo\0", "Type").Length > 0 ? StartMode.Delayed
            : StartMode.Automatic;

    private enum StartMode
    {
        Manual,
        Delayed,
        Automatic,
    }
}

internal readonly record struct ServiceRow(string Name, int Type, int State, int ExitCode, int ProcessId);
