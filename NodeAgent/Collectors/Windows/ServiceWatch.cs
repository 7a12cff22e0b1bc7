namespace ClusterMonitor.NodeAgent.Collectors.Windows;

/// <param name="Process">Its process, which several services may share; 0: none.</param>
internal sealed record WindowsService(string Name, string Active, int Process) : ServiceUnit(Name, Active);

/// <summary>The services of Windows, in the words of systemd.</summary>
/// <remarks>
/// Failed is one that Windows starts with the machine and that has been stopped for a while: it crashed, or somebody forgot it. Windows
/// stops those itself that it starts late or when something happens, so they have failed only if they ended with an error.
/// </remarks>
internal sealed class ServiceWatch(IWindows windows) : IUnits
{
    // ENUM_SERVICE_STATUS_PROCESSW, behind their count.
    private const int FirstRowAt = 8;
    private const int RowBytes = 56;
    private const int TypeAt = 16;
    private const int StateAt = 20;
    private const int ExitCodeAt = 28;
    private const int ProcessAt = 44;

    private const int Stopped = 1; // SERVICE_STOPPED
    private const int OfUser = 0x40; // SERVICE_USER_SERVICE: each user who logs on gets one, and takes it along
    private const int NeverStarted = 1077; // ERROR_SERVICE_NEVER_STARTED
    private const string Key = @"SYSTEM\CurrentControlSet\Services\";

    /// <summary>Windows needs some time to start them all, or to start one again.</summary>
    private static readonly TimeSpan Grace = TimeSpan.FromMinutes(2);

    private readonly Dictionary<string, TimeSpan> _stoppedAt = []; // by the uptime
    private byte[] _buffer = [];

    public IReadOnlyList<ServiceUnit> Units { get; private set; } = [];

    public string? Problem { get; private set; }

    public static ServiceRow[] Parse(in WindowsInfoBuffer answer)
    {
        var services = new ServiceRow[answer.At<long>(0)];
        for (var i = 0; i < services.Length; i++)
        {
            var at = FirstRowAt + (i * RowBytes);
            services[i] = new ServiceRow(
                SafeName.Of(answer.Text(answer.At<long>(at))),
                answer.At<int>(at + TypeAt),
                answer.At<int>(at + StateAt),
                answer.At<int>(at + ExitCodeAt),
                answer.At<int>(at + ProcessAt));
        }

        return services;
    }

    public void Look()
    {
        try
        {
            var services = Parse(windows.Ask(WindowsInfoClass.Services, ref _buffer));
            Units = [.. services.Select(s => new WindowsService(s.Name, Active(s), s.Process))];
            Problem = null;
        }
        catch (IOException e)
        {
            Problem = $"the services can't be listed: {e.Message}";
        }
    }

    /// <summary>Rules may name a unit of systemd, which has an ending, and letter case means nothing.</summary>
    public bool IsNamed(ServiceUnit unit, string name) =>
        unit.Name.Equals(name, StringComparison.OrdinalIgnoreCase)
            || $"{unit.Name}.service".Equals(name, StringComparison.OrdinalIgnoreCase);

    public void Dispose()
    {
    }

    private string Active(in ServiceRow service)
    {
        if (service.State != Stopped)
        {
            _stoppedAt.Remove(service.Name);
        }

        return service.State switch
        {
            Stopped => HasFailed(service) ? "failed" : "inactive",
            2 or 5 => "activating",
            3 or 6 => "deactivating",
            7 => "inactive", // paused
            _ => "active",
        };
    }

    private bool HasFailed(in ServiceRow service)
    {
        if (!_stoppedAt.TryGetValue(service.Name, out var since))
        {
            // At the first look it has been so since the machine started.
            since = _stoppedAt[service.Name] = Units.Count == 0 ? TimeSpan.Zero : windows.Uptime;
        }

        return windows.Uptime - since >= Grace && (service.Type & OfUser) == 0 && StartOf(service.Name) switch
        {
            ServiceStart.Automatic => true,
            ServiceStart.Late => service.ExitCode is not (0 or NeverStarted),
            _ => false,
        };
    }

    private ServiceStart StartOf(string name) =>
        windows.RegistryValue(Key + name, "Start") != "2" ? ServiceStart.ByHand
            : windows.RegistryValue(Key + name, "DelayedAutostart") == "1"
                || windows.RegistryValue($@"{Key}{name}\TriggerInfo\0", "Type").Length > 0 ? ServiceStart.Late
            : ServiceStart.Automatic;

    private enum ServiceStart
    {
        ByHand,
        Late,
        Automatic,
    }
}

internal readonly record struct ServiceRow(string Name, int Type, int State, int ExitCode, int Process);
