namespace ClusterMonitor.NodeAgent.Collectors;

/// <summary>Abstracts the operating system of the monitored host.</summary>
internal interface IMachine
{
    IProgramRunner Programs { get; }

    /// <summary>Gets the directory of the system's log files, or null if the platform has none.</summary>
    string? LogDirectory => null;

    /// <summary>Gets the starts and stops of units, timer jobs and containers, or null if they are not tracked.</summary>
    WorkloadTracker? Workloads => null;

    /// <summary>Updates <see cref="Workloads"/> from the polled sources. Called every few seconds, never concurrently.</summary>
    void PollWorkloads()
    {
    }

    /// <summary>Gets the cause or the remedy if <see cref="CountProcesses"/> returns null.</summary>
    string UnreadableProcessHint => "specify only the .exe file name";

    MachineInfo GetMachineInfo();

    /// <summary>Creates the host's collectors in column order.</summary>
    /// <param name="watchedCommands">The programs and units referenced by alert rules.</param>
    IEnumerable<ICollector> CreateCollectors(WatchList watchedCommands);

    /// <summary>
    /// Returns the number of processes that run a program, or null if access is denied. Names are matched as in alert rules.
    /// </summary>
    int? CountProcesses(string program);

    /// <summary>Returns the program of each process ID. It is needed only on platforms that have disk scans.</summary>
    IReadOnlyDictionary<int, string> ReadProgramNames() => ImmutableDictionary<int, string>.Empty;

    ILiveTable CreateProcessTable();

    ILiveTable CreateContainerTable();

    /// <summary>Creates the table of systemd units or Windows services.</summary>
    ILiveTable CreateUnitTable();

    /// <summary>
    /// Gets a function that sends one ping and returns whether a reply arrived before the timeout. The value is null on platforms that send
    /// pings through a socket.
    /// </summary>
    Func<IPAddress, TimeSpan, Task<bool>>? Ping => null;
}
