namespace ClusterMonitor.NodeAgent.Collectors;

/// <summary>The machine that an agent samples. It hides everything that depends on the operating system.</summary>
internal interface IMachine
{
    ILocalPrograms Programs { get; }

    MachineInfo Look();

    /// <summary>The sources of its samples, in the order of their columns.</summary>
    /// <param name="watched">Programs and units that rules name.</param>
    IEnumerable<ICollector> Collectors(WatchedCommands watched);

    /// <summary>Number of processes that run a program, which is named as rules name it; null if access is denied.</summary>
    int? CountProcesses(string program);

    /// <summary>All processes.</summary>
    ILiveTable Processes();

    ILiveTable Containers();

    /// <summary>Services of systemd, or of Windows.</summary>
    ILiveTable Units();

    /// <summary>Sends one ping, and returns whether an answer came in time. Null: a socket does it.</summary>
    Func<IPAddress, TimeSpan, Task<bool>>? Ping => null;
}
