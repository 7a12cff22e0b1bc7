using ClusterMonitor.NodeAgent.Collectors.Applications.Prometheus;
using ClusterMonitor.NodeAgent.Collectors.Linux.Cgroups;

namespace ClusterMonitor.NodeAgent.Collectors.Applications.Discovery;

internal enum ProcessState
{
    Running,

    /// <summary>The process was stopped intentionally, was never monitored, or is covered by the unit and container rules.</summary>
    Stopped,

    /// <summary>The process exited unexpectedly.</summary>
    Exited,
}

internal sealed record DiscoveredApplication(ApplicationTarget Target, ProcessState State);

/// <summary>Tracks applications across scans, so that each keeps its name when it restarts. Scans must not overlap.</summary>
/// <param name="pods">The source of annotated pods, or null outside Kubernetes.</param>
/// <param name="store">The store for exited applications, or null to disable persistence.</param>
internal sealed class ApplicationDiscovery(
    ProcessFinder finder,
    AddressResolver resolver,
    PodDiscovery? pods,
    ExitedApplicationStore? store,
    ApplicationSettings settings,
    TimeProvider time)
{
    public const string ConfigKey = "monitor.agent.discovery";

    /// <summary>Limits resource usage, because any local user can start processes that match an application type.</summary>
    public const int MaxApplications = 50;

    private static readonly TimeSpan StoppedRetention = TimeSpan.FromMinutes(1);

    private readonly List<TrackedApplication> _tracked = [];
    private int _omittedCount;
    private string? _storeError;
    private bool _isRestored;

    /// <summary>Gets the reason why the last scan is incomplete, or null if it is complete.</summary>
    public string? Error =>
        _omittedCount > 0 ? $"{_omittedCount} applications omitted because the limit is {MaxApplications}" : _storeError ?? pods?.Error;

    private ImmutableArray<ApplicationType> Types { get; init; } = [];

    private IReadOnlyList<ApplicationTarget> PodTargets => pods?.Targets ?? [];

    /// <summary>Gets or sets the scrape targets from seeds. Must not be set during a scan.</summary>
    public ImmutableArray<ApplicationTarget> AssignedTargets { get; set; } = [];

    /// <summary>Gets or sets the applications that report <c>application.up</c>. Must not be set during a scan.</summary>
    public IReadOnlyCollection<string> ReportedNames { get; set; } = [];

    private IEnumerable<ApplicationTarget> ConfiguredTargets => settings.Targets.Concat(AssignedTargets);

    /// <param name="readOpenInodes">Returns the socket inodes of a process directory in /proc, or throws if access is denied.</param>
    public static ApplicationDiscovery Create(
        ApplicationSettings settings,
        ImmutableArray<ApplicationType> types,
        ApplicationContext context,
        ContainerNameResolver containers,
        Func<string, HashSet<long>> readOpenInodes,
        PodDiscovery? pods = null,
        ExitedApplicationStore? store = null)
    {
        var discovery = new ApplicationDiscovery(
            new ProcessFinder(context.Root, types, containers, context.Time),
            new AddressResolver(context.Root, context.Helper, readOpenInodes),
            pods,
            store,
            settings,
            context.Time)
        {
            Types = types,
        };
        discovery.SynchronizeStore();
        return discovery;
    }

    /// <summary>Returns the result of the last scan, or the restored applications. Must not be called during a scan.</summary>
    public List<DiscoveredApplication> GetApplications() =>
    [
        .. _tracked.Where(IsMonitored).Select(t => new DiscoveredApplication(CreateTarget(t), t.State)),
        .. PodTargets.Select(target => new DiscoveredApplication(target, ProcessState.Running)),
    ];

    public async Task<List<DiscoveredApplication>> ScanAsync()
    {
        var processes = await finder.FindAsync().ConfigureAwait(false);
        processes.RemoveAll(p => settings.IgnoredNames.Contains(p.Type.Name) || settings.IgnoredNames.Contains(GetBaseName(p)));
        if (pods is not null)
        {
            // Exporters in pods are selected by their annotations. Matching them by name as well would duplicate their series.
            processes.RemoveAll(p => p.Type == PrometheusReader.Type && ContainerNameResolver.GetNamespace(p.Process.Container) != null);
            var reservedNames = ConfiguredTargets.Select(t => t.Name).Concat(_tracked.Select(t => t.Name));
            await pods.ScanAsync(reservedNames, settings.IgnoredNames).ConfigureAwait(false);
        }

        _omittedCount = Math.Max(0, processes.Count - MaxApplications);
        processes.RemoveRange(processes.Count - _omittedCount, _omittedCount);
        var addresses = await resolver.ResolveAsync(processes).ConfigureAwait(false);
        Update([.. processes.Zip(addresses, (process, resolved) => new Instance(process, resolved)).Where(IsServer)]);
        SynchronizeStore();
        return GetApplications();
    }

    /// <summary>Describes the endpoint that each scrape target replaces, by target name. Must not be called during a scan.</summary>
    public Dictionary<string, string> GetReplacementNotices()
    {
        Dictionary<string, string> notices = [];
        foreach (var target in AssignedTargets)
        {
            var replaced = _tracked.FindAll(t => !settings.IgnoredNames.Contains(t.Name) && IsConfiguredAs(t, target));
            if (replaced.Exists(t => !HasSameEndpoint(t, target)))
            {
                notices[target.Name] = "replaces a discovered endpoint of the same name; if they differ, rename the target";
            }
            else if (replaced.Count > 0)
            {
                notices[target.Name] = $"replaces the discovered endpoint {replaced[0].Name}";
            }
        }

        return notices;
    }

    // A new process without an address may be a short-lived command, such as `postgres -V` or `haproxy -c`. In addition, an
    // unprivileged agent cannot identify the sockets of a server while its launcher, such as pg_ctl, is still running.
    private static bool IsServer(Instance instance) => !instance.Addresses.IsEmpty
        || (!instance.Found.IsStarting && (instance.Resolved.Error is not null || instance.Type.IsAddressOptional));

    private static string GetBaseName(RecognizedProcess found) => NameSanitizer.Sanitize(
        found.Process.Container ?? (found.Type.IsNamedAfterProgram ? found.Process.Program : found.Type.Name),
        ApplicationSettings.MaxNameLength);

    private static ApplicationTarget CreateTarget(TrackedApplication application)
    {
        var instance = application.Instance;
        return new ApplicationTarget(application.Name, instance.Type, instance.Addresses)
        {
            Process = instance.Found.Process with { AddressError = instance.Resolved.Error, SocketInodes = instance.Resolved.SocketInodes },
        };
    }

    private static bool IsConfiguredAs(TrackedApplication application, ApplicationTarget target) =>
        target.Type == application.Instance.Type && (target.Name == application.Name || HasSameEndpoint(application, target));

    private static bool HasSameEndpoint(TrackedApplication application, ApplicationTarget target)
    {
        // One port can serve several endpoints, such as /metrics and /probe.
        if (target.Assignment is not null && !EndpointLocator.HasSamePath(target, application.Instance.Found.Process))
        {
            return false;
        }

        var configured = target.Addresses[0];
        return application.LastKnownAddresses.Any(a => IsSame(a) || (a.Published is { } published && IsSame(published)));

        bool IsSame(ApplicationAddress a) => a.SocketPath == configured.SocketPath && a.Port == configured.Port
            && (a.Host == configured.Host || (IsLoopback(a.Host) && IsLoopback(configured.Host)));

        static bool IsLoopback(string host) => host is "localhost" or "127.0.0.1" or "::1";
    }

    // An empty cgroup means that the whole unit or container stopped. The unit and container rules report any failure.
    private static ProcessState ClassifyExit(RecognizedProcess found) =>
        found.IsInteractive || (found.CgroupDirectory is { } directory && CgroupProcessReader.GetFirstPid(directory) is null)
            ? ProcessState.Stopped
            : ProcessState.Exited;

    private static bool HaveSameListener(ImmutableArray<ApplicationAddress> first, ImmutableArray<ApplicationAddress> second) =>
        first.Any(x => second.Any(y => x.ListenPort == y.ListenPort && x.SocketPath == y.SocketPath));

    private bool IsMonitored(TrackedApplication application) =>
        !settings.IgnoredNames.Contains(application.Name) && !settings.IgnoredNames.Contains(application.Instance.Type.Name)
        && !settings.IgnoredNames.Contains(GetBaseName(application.Instance.Found))
        && !ConfiguredTargets.Any(target => IsConfiguredAs(application, target));

    /// <summary>Restores the saved applications once, drops those that a user has dismissed, and saves the current ones.</summary>
    private void SynchronizeStore()
    {
        if (store is null)
        {
            return;
        }

        try
        {
            var saved = store.Read();
            if (!_isRestored)
            {
                _isRestored = true;
                _tracked.AddRange([.. saved.ExceptBy(_tracked.Select(t => t.Name), a => a.Name).SelectMany(Restore)]);
            }

            var savedNames = saved.Select(application => application.Name).ToHashSet(StringComparer.Ordinal);
            _tracked.RemoveAll(t => t.State == ProcessState.Exited && ((t.IsSaved && !savedNames.Contains(t.Name)) || !IsMonitored(t)));
            var exited = _tracked.FindAll(t => t.State == ProcessState.Exited);
            if (!savedNames.SetEquals(exited.Select(t => t.Name)))
            {
                store.Write(exited.Select(t => t.ToExitedApplication()));
            }

            foreach (var application in _tracked)
            {
                application.IsSaved = application.State == ProcessState.Exited;
            }

            _storeError = null;
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            _storeError = $"cannot access {store.Path}: {e.Message}";
        }
    }

    /// <summary>Returns nothing if the type is unknown.</summary>
    private IEnumerable<TrackedApplication> Restore(ExitedApplication saved) =>
        from type in Types
        where type.Name == saved.Type
        let process = new DiscoveredProcess(saved.Pid, saved.Program, StartTicks: -1, []) { Container = saved.Container }
        let instance = new Instance(new RecognizedProcess(type, process, []), new ResolvedAddresses(saved.Addresses))
        select new TrackedApplication(saved.Name, instance) { State = ProcessState.Exited, IsRestored = true };

    private void Update(List<Instance> instances)
    {
        // An application needs a new name if a target of another type has taken its name.
        _tracked.RemoveAll(t => AssignedTargets.Any(target => target.Name == t.Name && target.Type != t.Instance.Type));
        var unmatched = _tracked.ToList();
        Match((t, instance) => t.Instance.IsSameProcess(instance));
        Match((t, instance) => HaveSameListener(t.Instance.Addresses, instance.Addresses));

        // After a restart of the agent, a process at another address can be a sibling that was running all along.
        Match((t, _) => !t.IsRestored || t.Instance.Addresses.IsEmpty);
        foreach (var application in unmatched)
        {
            var mayBeDown = application.State == ProcessState.Exited
                || (application.State == ProcessState.Running && ReportedNames.Contains(application.Name));
            application.State = mayBeDown ? ClassifyExit(application.Instance.Found) : ProcessState.Stopped;
            application.ExitTimestamp ??= time.GetTimestamp();
            var hasExpired = application.State == ProcessState.Stopped
                && time.GetElapsedTime(application.ExitTimestamp.Value) >= StoppedRetention;
            if (hasExpired || _tracked.Count > 2 * MaxApplications)
            {
                _tracked.Remove(application);
            }
        }

        foreach (var instance in instances.OrderByDescending(i => i.UsesDefaultPort))
        {
            var hasSiblings = instances.Count(instance.IsSameKind) > 1;
            _tracked.Add(new TrackedApplication(ChooseName(instance, hasSiblings), instance));
        }

        void Match(Func<TrackedApplication, Instance, bool> isSame)
        {
            foreach (var instance in instances.ToList())
            {
                if (unmatched.Find(t => t.Instance.IsSameKind(instance) && isSame(t, instance)) is { } application)
                {
                    application.MarkRunning(instance);
                    unmatched.Remove(application);
                    instances.Remove(instance);
                }
            }
        }
    }

    /// <summary>Adds a port suffix to instances discovered in the same scan, so that names do not depend on start order.</summary>
    private string ChooseName(Instance instance, bool hasSiblings)
    {
        var baseName = GetBaseName(instance.Found);
        var usedNames =
            ConfiguredTargets.Where(t => t.Type != instance.Type).Select(t => t.Name).Concat(_tracked.Select(t => t.Name)).ToList();
        usedNames.AddRange(PodTargets.Select(t => t.Name));
        if (!usedNames.Contains(baseName) && (!hasSiblings || instance.UsesDefaultPort || instance.Port is null))
        {
            return baseName;
        }

        var suffix = hasSiblings || _tracked.Exists(t => t.Instance.IsSameKind(instance))
            ? $"{instance.Port ?? instance.Found.Process.Pid}"
            : instance.Type.Name;
        return NameSanitizer.MakeUnique($"{baseName}-{suffix}", usedNames);
    }

    private sealed record Instance(RecognizedProcess Found, ResolvedAddresses Resolved)
    {
        public ApplicationType Type => Found.Type;

        public ImmutableArray<ApplicationAddress> Addresses => Resolved.Addresses;

        public int? Port => Addresses is [{ SocketPath: null } first, ..] ? first.ListenPort : null;

        public bool UsesDefaultPort => Addresses.Any(a => a.ListenPort == Type.DefaultPort);

        public bool IsSameProcess(Instance other) =>
            Found.Process.Pid == other.Found.Process.Pid && Found.Process.StartTicks == other.Found.Process.StartTicks;

        public bool IsSameKind(Instance other) => Type == other.Type && GetBaseName(Found) == GetBaseName(other.Found);
    }

    private sealed class TrackedApplication(string name, Instance instance)
    {
        public string Name => name;

        public Instance Instance { get; private set; } = instance;

        /// <summary>Gets the addresses to fall back on when the sockets of a restarted process cannot be identified.</summary>
        public ImmutableArray<ApplicationAddress> LastKnownAddresses { get; private set; } = instance.Addresses;

        public ProcessState State { get; set; }

        public long? ExitTimestamp { get; set; }

        /// <summary>Gets or sets whether the process was last seen by an earlier run of the agent.</summary>
        public bool IsRestored { get; set; }

        /// <summary>Gets or sets whether the application was in the store after the last scan.</summary>
        public bool IsSaved { get; set; }

        public ExitedApplication ToExitedApplication()
        {
            var process = Instance.Found.Process;
            return new ExitedApplication(name, Instance.Type.Name, process.Pid, process.Program, process.Container, LastKnownAddresses);
        }

        public void MarkRunning(Instance current)
        {
            Instance = current;
            if (!current.Addresses.IsEmpty)
            {
                LastKnownAddresses = current.Addresses;
            }

            State = ProcessState.Running;
            ExitTimestamp = null;
            IsRestored = false;
        }
    }
}
