using System.Collections.Concurrent;
using System.Net.NetworkInformation;
using System.Security.Cryptography.X509Certificates;
using ClusterMonitor.Hosting.Enrollment;
using ClusterMonitor.Seed.Api;
using ClusterMonitor.Seed.Certificates.Enrollment;
using ClusterMonitor.Seed.Fleet;
using Microsoft.Extensions.Logging;

namespace ClusterMonitor.Seed.Certificates;

/// <summary>
/// Authenticates peers, authorizes their messages and issues certificates on a running seed. Token and revocation changes on disk take
/// effect within <see cref="PollInterval"/>, including on open links.
/// </summary>
internal sealed partial class SeedTrustManager : IDisposable
{
    private static readonly TimeSpan PollInterval = TimeSpan.FromMilliseconds(250);
    private static readonly TimeSpan RenewalInterval = TimeSpan.FromHours(1);
    private static readonly TimeSpan CertificateRetryDelay = TimeSpan.FromSeconds(10);

    /// <summary>A joined seed cannot renew its certificates during startup, because it needs a connection to the first seed.</summary>
    private static readonly TimeSpan JoinedSeedRenewalDelay = TimeSpan.FromSeconds(30);

    private readonly ActorSystem _system;
    private readonly DataFolder _folder;
    private readonly string _seedName;
    private readonly ClockMonitor _time;
    private readonly EnrollmentStore _store;
    private readonly CertificateRegistrar _registrar;
    private readonly ILogger<SeedTrustManager> _logger;
    private readonly CertificateAuthority? _authority;
    private readonly IssuingSeedClient _issuingSeed;
    private readonly LocalAddressCache _localAddresses;
    private readonly RejectionReporter _rejectionReporter;
    private readonly OutdatedPeerGuard _outdatedPeers;
    private readonly Action<object> _publishDenial;
    private readonly ICancelable _pollTimer;
    private readonly ITimer _renewalTimer;
    private bool _isRenewing;
    private DateTimeOffset _lastPollTime;
    private volatile EnrollmentRegistry _registry;
    private volatile Dictionary<string, string> _ephemeralPools;
    private FileStamp _registryFileStamp;
    private string _lastError = "";
    private (string Name, string NodeId)? _embeddedAgent;

    /// <summary>Installs authorization on a newly started actor system. Must be called before application actors are created.</summary>
    /// <param name="databaseAddress">The address of the shared database, or an empty string if each seed has its own database.</param>
    public SeedTrustManager(
        ActorSystem system,
        DataFolder folder,
        string seedName,
        ClockMonitor time,
        ICanTell membership,
        SeedProblemRegistry problems,
        ILogger<SeedTrustManager> logger,
        TimeSpan? renewalInterval = null,
        string databaseAddress = "",
        Action<EnrollmentEvent>? audit = null,
        IDownloadHandler? downloads = null,
        string localNodeName = "")
    {
        _system = system;
        _folder = folder;
        _seedName = seedName;
        _time = time;
        _logger = logger;
        _publishDenial = system.EventStream.Publish;
        Callers = new CertificateCallerResolver(folder);
        _store = new EnrollmentStore(folder, time);
        _registrar = new CertificateRegistrar(_store, problems, time, LogInformation);
        _registryFileStamp = _store.Stamp;
        _registry = _store.Read();
        _ephemeralPools = _registry.GetEphemeralPools();
        _localAddresses = new LocalAddressCache(time);
        _rejectionReporter = new RejectionReporter(time, refused => membership.Tell(refused, ActorRefs.NoSender));
        _outdatedPeers = new OutdatedPeerGuard(problems, time);
        _issuingSeed = new IssuingSeedClient(system, folder);
        _authority = IsJoinedSeed(folder) ? null : CertificateAuthorityStore.LoadOrCreate(folder, time, LogInformation);
        var nodes = new NodeLookup(system.ActorSelection("/user/" + SeedPaths.Router));
        var auditor = new EnrollmentAuditor(time, entry => audit?.Invoke(entry));
        var rejections = new JoinRejectionTracker(_store, time);
        ICertificateIssuer issuer = _authority is null
            ? new EnrollmentRedirector(X509CertificateLoader.LoadCertificateFromFile(
                folder.SeedCertificate.CaCertificate), _issuingSeed, time, OnEnrollmentRejected)
            : new EnrollmentHandler(
                _authority, _store, nodes, auditor, rejections, time, () => _registry.HasJoinedPeers, LogInformation, OnEnrollmentRejected)
            {
                LocalNodeName = localNodeName,
                GetTokenRefusal = id => RestoredCredentials.GetRefusal(folder, id),
            };
        PeerLinkManager.Get(system).StartAccepting(
            new LinkAuthorizer(GetRejectionReason, AuthorizeMessage, issuer) { Time = time, DownloadHandler = downloads });
        system.ActorOf(Props.Create(() => new CertificateRenewalHandler(issuer, databaseAddress)), RenewalOptions.EnrollmentActorName);
        _lastPollTime = time.SystemClock.GetUtcNow();
        var interval = renewalInterval ?? RenewalInterval;
        var dueTime = renewalInterval ?? (_authority is null ? JoinedSeedRenewalDelay : interval);
        var renewalLoop = problems.CreateLoop("certificate renewal");
        _renewalTimer = time.CreateTimer(
            _ => _ = renewalLoop.RunOnceAsync(RenewUnlessBusyAsync, CancellationToken.None), null, dueTime, interval);
        var reloadLoop = problems.CreateLoop("certificate list reload");
        _pollTimer = system.Scheduler.Advanced.ScheduleRepeatedlyCancelable(PollInterval, PollInterval, () => reloadLoop.RunOnce(() =>
        {
            ReloadIfChanged();
            problems.SetAndLog(SeedProblemKind.General, "certificate list", _lastError);
            _registrar.Flush();
            problems.Replace("rejected joins", rejections.GetProblems());
            problems.Replace("outdated agents", _outdatedPeers.GetAgentProblems());
            RenewAfterClockJump(interval);
        }));
    }

    public CertificateCallerResolver Callers { get; }

    public IEnumerable<CertificateEntry> Certificates => _registry.NamedCertificates;

    /// <summary>Gets or sets the resolver for denied requests. Config kinds are available only after the pipeline has started.</summary>
    public RequestDefinitionResolver ResolveDefinition { get; set; } = (definition, _) => definition;

    /// <summary>
    /// Creates or renews the certificates of the local programs before the actor system starts, and replaces revoked ones.
    /// </summary>
    /// <returns>True if any certificate was replaced.</returns>
    public static async Task<bool> PrepareAsync(
        DataFolder folder, string seedName, ClockMonitor time, ILogger logger, (string Name, string NodeId)? agent = null)
    {
        var store = new EnrollmentStore(folder, time);
        if (IsJoinedSeed(folder))
        {
            // A joined seed receives its certificates when it joins and renews them at run time.
            await store.EnsureCreatedAsync().ConfigureAwait(false);
            return false;
        }

        var registry = store.Read();
        LocalCertificateManager.Prepare(folder, seedName, time, text => logger.LogInformation("{Text}", text), registry.IsRevoked, agent);
        var newEntries = LocalCertificateManager.GetAll(folder).Select(ReadEntry).Where(c => !registry.Certificates.ContainsKey(c.Serial))
            .ToList();
        if (newEntries.Count > 0)
        {
            await store.UpdateAsync(b => (newEntries.Aggregate(b, (all, c) => all.AddCertificate(c)), true)).ConfigureAwait(false);
        }

        return newEntries.Count > 0;
    }

    public string? GetEphemeralPool(string nodeId) => _ephemeralPools.GetValueOrDefault(nodeId);

    /// <summary>Invalidates the certificates of the nodes on all seeds. An agent with a fleet token enrolls again if it returns.</summary>
    /// <exception cref="UserError">The registry cannot be written.</exception>
    public Task RetireAsync(IEnumerable<string> nodeIds) => _store.UpdateAsync(registry => (registry.Retire(nodeIds), true));

    public void Dispose()
    {
        _pollTimer.Cancel();
        _renewalTimer.DisposeAsync().AsTask().Wait(); // Blocks until any running timer callback completes.
        _authority?.Dispose();
    }

    /// <summary>Returns true if the data directory belongs to a seed that joined an existing cluster and does not hold the CA.</summary>
    public static bool IsJoinedSeed(DataFolder folder) => !folder.HasCaKey && PathProbe.FileExists(folder.JoinedSeedFile);

    /// <summary>
    /// Obtains a dedicated certificate that identifies the embedded agent to other seeds. Retries until the certificate has been issued.
    /// </summary>
    public async Task EnsureAgentCertificateAsync(string name, string nodeId, CancellationToken cancellationToken)
    {
        _embeddedAgent = (name, nodeId);
        while (!PathProbe.FileExists(_folder.GetJoinedAgentCertificate(name).Certificate))
        {
            await RenewLocalCertificatesAsync().ConfigureAwait(false);
            await Task.Delay(PathProbe.FileExists(_folder.GetJoinedAgentCertificate(name).Certificate)
                ? TimeSpan.Zero
                : CertificateRetryDelay, _time, cancellationToken)
                .ConfigureAwait(false);
        }
    }

    private static CertificateEntry ReadEntry(CertificateFiles files)
    {
        using var certificate = KeyFileHelper.ReadPfx(files.Certificate, "delete the file so that the seed regenerates it");
        return new CertificateEntry(
            certificate.SerialNumber,
            CertificateNames.GetName(certificate) ?? "",
            PeerRoles.FromCertificate(certificate) ?? "",
            "",
            certificate.NotBefore.ToUniversalTime() + CertificateAuthority.ClockSkewAllowance,
            certificate.NotAfter.ToUniversalTime(),
            null);
    }

    /// <summary>
    /// Returns the reason to reject a peer, or null if the peer is allowed. Called on each handshake, and for all open links after a
    /// revocation.
    /// </summary>
    private string? GetRejectionReason(PeerIdentity peer)
    {
        var registry = _registry;
        if (!registry.Certificates.ContainsKey(peer.Serial) && !registry.Retired.Contains(peer.Serial))
        {
            _registrar.Enqueue(peer);
        }

        string? reason = null;
        var entry = registry.FindOrRecover(peer, _time.GetUtcNow());
        if (entry is { Revoked: { } revoked })
        {
            reason = $"{RejoinPolicy.FormatRevocation(peer.Name, revoked, _time.GetUtcNow())}; "
                + (entry.Token.Length == 0 ? "restart the seed to reissue it" : "rejoin with a new token from this seed");
        }
        else if (registry.Retired.Contains(peer.Serial))
        {
            reason = $"{LinkRejectedException.RetiredReason}; unless it has a fleet token, rejoin with a token from "
                + "`clustermonitor node add`";
        }
        else if (peer is { IsTunneled: true, Role: not PeerRoles.Agent })
        {
            reason = "only agents can connect through the web server";
        }
        else if (peer is { Role: PeerRoles.Agent, NodeId.Length: 0, Address: { } address }
            && (peer.IsTunneled || !_localAddresses.Contains(address)))
        {
            reason = "this certificate is only valid for agents on the seed host; run `clustermonitor agent join` on this host with a "
                + "token from `clustermonitor node add`";
        }
        else if (entry.IsLogin())
        {
            reason = RestoredCredentials.GetRefusal(_folder, entry.GetFirstSerial());
        }

        if (reason is not null)
        {
            _rejectionReporter.Add(peer.Name, peer.Description, reason);
        }

        return reason;
    }

    private AccessDenied? AuthorizeMessage(PeerIdentity peer, ActorPath? recipient, object message)
    {
        var denial = RolePolicy.Authorize(peer, recipient, message, Callers, ResolveDefinition, _publishDenial)
            ?? _outdatedPeers.Authorize(peer, message);
        if (denial is not null)
        {
            _rejectionReporter.Add(peer.Name, peer.Description, denial.Reason);
        }

        return denial;
    }

    /// <summary>
    /// Renews the certificates unless a renewal is in progress. Otherwise, a timer callback could load a certificate that a concurrent
    /// callback has not yet recorded.
    /// </summary>
    private async Task RenewUnlessBusyAsync()
    {
        if (Interlocked.Exchange(ref _isRenewing, true))
        {
            return;
        }

        try
        {
            await RenewLocalCertificatesAsync().ConfigureAwait(false);
        }
        finally
        {
            Volatile.Write(ref _isRenewing, false);
        }
    }

    /// <summary>Renews certificates at run time, because a seed can run for longer than their one-year lifetime.</summary>
    private async Task RenewLocalCertificatesAsync()
    {
        try
        {
            var wasRenewed = _authority is null
                ? await LocalCertificateManager.PrepareAsync(
                    _folder, _seedName, _time, LogInformation, _issuingSeed.RequestCertificateAsync, _embeddedAgent)
                    .ConfigureAwait(false)
                : await PrepareAsync(_folder, _seedName, _time, _logger, _embeddedAgent).ConfigureAwait(false);
            if (wasRenewed)
            {
                PeerLinkManager.Get(_system).ReloadCertificate();
                _logger.LogInformation("Renewed and reloaded the local certificates");
            }
        }
        catch (UserError e)
        {
            _logger.LogInformation("Failed to renew the local certificates; retrying later: {Error}", e.Message);
        }
    }

    private void RenewAfterClockJump(TimeSpan interval)
    {
        var now = _time.SystemClock.GetUtcNow();
        if ((now - _lastPollTime).Duration() > RenewalInterval)
        {
            _renewalTimer.Change(TimeSpan.Zero, interval);
        }

        _lastPollTime = now;
    }

    private void LogInformation(string text) => _logger.LogInformation("{Text}", text);

    private void OnEnrollmentRejected(string name, string peerDescription, string reason)
    {
        _logger.LogInformation("Rejected {Peer}: {Reason}", name.Length > 0 ? $"{peerDescription} ({name})" : peerDescription, reason);
        _rejectionReporter.Add(name, peerDescription, reason);
    }

    private void ReloadIfChanged()
    {
        var stamp = _store.Stamp;
        if (stamp == _registryFileStamp && _lastError.Length == 0)
        {
            return;
        }

        try
        {
            var previous = _registry;
            _registry = _store.Read();
            _ephemeralPools = _registry.GetEphemeralPools();
            _registryFileStamp = stamp;
            _lastError = "";
            var revoked = _registry.Certificates.Values
                .Where(c => c.Revoked is not null && previous.Certificates.GetValueOrDefault(c.Serial)?.Revoked is null)
                .ToList();
            if (revoked.Count > 0)
            {
                _logger.LogInformation(
                    "Revoked certificates: {Names}", string.Join(", ", revoked.Select(c => $"{c.Name} ({c.Role})").Distinct()));
            }

            if (revoked.Count > 0 || !_registry.Retired.Ranges.SequenceEqual(previous.Retired.Ranges))
            {
                PeerLinkManager.Get(_system).ReauthorizeLinks();
            }

            PublishChanges(previous);
        }
        catch (UserError e)
        {
            // Keep the last loaded registry so that existing revocations remain in effect.
            _lastError = $"using the last known join tokens and revocations: {e.Message}";
        }
    }
}

/// <summary>
/// Publishes rejected peers as events. Duplicates are suppressed for ten minutes and the hourly total is capped, so untrusted peers cannot
/// flood the event log.
/// </summary>
internal sealed class RejectionReporter(TimeProvider time, Action<PeerRejected> publish)
{
    private const int MaxEventsPerHour = 200;
    private static readonly TimeSpan DeduplicationWindow = TimeSpan.FromMinutes(10);
    private static readonly TimeSpan RateLimitWindow = TimeSpan.FromHours(1);

    private readonly Dictionary<(string, string, string), long> _lastReported = [];
    private long _windowStart = time.GetTimestamp();
    private int _windowCount;

    public void Add(string name, string peerDescription, string reason)
    {
        lock (_lastReported)
        {
            var now = time.GetTimestamp();
            if (_lastReported.TryGetValue((name, peerDescription, reason), out var last)
                && time.GetElapsedTime(last, now) < DeduplicationWindow)
            {
                return;
            }

            if (time.GetElapsedTime(_windowStart, now) > RateLimitWindow)
            {
                _lastReported.Clear();
                _windowStart = now;
                _windowCount = 0;
            }

            if (++_windowCount > MaxEventsPerHour)
            {
                return;
            }

            _lastReported[(name, peerDescription, reason)] = now;
        }

        publish(new PeerRejected(name, peerDescription, reason));
    }
}

/// <summary>Caches the IP addresses of this host. The cache expires periodically because network interfaces can change.</summary>
internal sealed class LocalAddressCache(TimeProvider time)
{
    private static readonly TimeSpan CacheDuration = TimeSpan.FromSeconds(10);

    private readonly ConcurrentDictionary<IPAddress, bool> _cache = new();
    private long _cacheTimestamp = time.GetTimestamp();

    public bool Contains(IPAddress address)
    {
        if (IPAddress.IsLoopback(address))
        {
            return true;
        }

        if (time.GetElapsedTime(Interlocked.Read(ref _cacheTimestamp)) > CacheDuration)
        {
            _cache.Clear();
            Interlocked.Exchange(ref _cacheTimestamp, time.GetTimestamp());
        }

        return _cache.GetOrAdd(address, a => NetworkInterface.GetAllNetworkInterfaces()
            .SelectMany(i => i.GetIPProperties().UnicastAddresses)
            .Any(u => u.Address.Equals(a)));
    }
}
