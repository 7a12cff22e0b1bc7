using System.Collections.Concurrent;
using System.Net.NetworkInformation;
using System.Security.Cryptography.X509Certificates;
using ClusterMonitor.Seed.Trust.Enrolment;

namespace ClusterMonitor.Seed.Trust;

/// <summary>
/// Trust in a running seed: admits peers, filters their messages, issues certificates. Changes that an operator's commands make on disk
/// (tokens, revocations) apply here within <see cref="LookEvery"/>, to open links as well.
/// </summary>
internal sealed partial class SeedTrust : IDisposable
{
    private static readonly TimeSpan LookEvery = TimeSpan.FromMilliseconds(250);
    private static readonly TimeSpan RenewEvery = TimeSpan.FromHours(1);
    private static readonly TimeSpan CertifyAgain = TimeSpan.FromSeconds(10);

    private readonly ActorSystem _system;
    private readonly DataFolder _folder;
    private readonly string _seedName;
    private readonly TimeProvider _time;
    private readonly EnrolmentStore _store;
    private readonly Action<string> _note;
    private readonly CertificateAuthority? _authority;
    private readonly FirstSeed _first;
    private readonly HostAddresses _own;
    private readonly RefusalReport _refusals;
    private readonly ICancelable _looks;
    private readonly ITimer _renewal;
    private volatile EnrollmentRegistry _book;
    private FileStamp _stamp;
    private string _problem = "";
    private (string Name, string NodeId)? _ownAgent;

    /// <summary>Guards a system that has just started, before it has any actors of its own.</summary>
    /// <param name="store">The address of the database that all seeds share; empty: each has its own.</param>
    public SeedTrust(
        ActorSystem system,
        DataFolder folder,
        string seedName,
        TimeProvider time,
        ICanTell membership,
        Action<string> note,
        TimeSpan? renewEvery = null,
        string store = "")
    {
        _system = system;
        _folder = folder;
        _seedName = seedName;
        _time = time;
        _note = note;
        _store = new EnrolmentStore(folder, time);
        _stamp = _store.Stamp;
        _book = _store.Read();
        _own = new HostAddresses(time);
        _refusals = new RefusalReport(time, refused => membership.Tell(refused, ActorRefs.NoSender));
        _first = new FirstSeed(system, folder);
        _authority = IsSecond(folder) ? null : AuthorityFiles.Open(folder, time, note);
        ICertificateIssuer desk = _authority is null
            ? new EnrollmentRedirector(X509CertificateLoader.LoadCertificateFromFile(folder.SeedCertificate.Authority), _first, time, Refused)
            : new EnrollmentHandler(_authority, _store, time, note, Refused);
        PeerLinks.Of(system).Open(new LinkAuthorizer(Refuse, Judge, desk));
        system.ActorOf(Props.Create(() => new CertificateRenewalHandler(desk, store)), RenewalOptions.DoorName);
        _looks = system.Scheduler.Advanced.ScheduleRepeatedlyCancelable(LookEvery, LookEvery, Look);
        _renewal = time.CreateTimer(_ => _ = RenewOwnAsync(), null, renewEvery ?? RenewEvery, renewEvery ?? RenewEvery);
    }

    /// <summary>Prepares the certificates of this machine's own programs before the system starts; revoked ones are replaced.</summary>
    /// <returns>Whether any was replaced.</returns>
    public static async Task<bool> PrepareAsync(
        DataFolder folder, string seedName, TimeProvider time, Action<string> note, (string Name, string NodeId)? agent = null)
    {
        if (IsSecond(folder))
        {
            // It got them when it joined, and gets new ones while it runs.
            return false;
        }

        var store = new EnrolmentStore(folder, time);
        var book = store.Read();
        LocalCertificates.Prepare(folder, seedName, time, note, book.IsRevoked, agent);
        var own = LocalCertificates.All(folder).Select(Entry).Where(c => !book.Certificates.ContainsKey(c.Serial)).ToList();
        if (own.Count > 0)
        {
            await store.UpdateAsync(b => (own.Aggregate(b, (all, c) => all.Record(c)), true)).ConfigureAwait(false);
        }

        return own.Count > 0;
    }

    public void Dispose()
    {
        _looks.Cancel();
        _renewal.DisposeAsync().AsTask().Wait(); // one that runs still looks at the folder
        _authority?.Dispose();
    }

    /// <summary>Whether this folder's seed has joined the cluster of another one, which gives the certificates.</summary>
    public static bool IsSecond(DataFolder folder) => !folder.HasAuthority && File.Exists(folder.JoinedSeed);

    /// <summary>From now on the seed's own agent has a certificate of its own, by which other seeds know it; done when it has.</summary>
    public async Task CertifyAgentAsync(string name, string nodeId, CancellationToken stop)
    {
        _ownAgent = (name, nodeId);
        while (!File.Exists(_folder.JoinedAgentCertificate(name).Certificate))
        {
            await RenewOwnAsync().ConfigureAwait(false);
            await Task.Delay(File.Exists(_folder.JoinedAgentCertificate(name).Certificate) ? TimeSpan.Zero : CertifyAgain, _time, stop)
                .ConfigureAwait(false);
        }
    }

    private static CertificateEntry Entry(CertificateFiles files)
    {
        using var certificate = KeyFiles.ReadPfx(files.Certificate, "remove it, and the seed makes a new one");
        return new CertificateEntry(
            certificate.SerialNumber,
            CertificateNames.Name(certificate) ?? "",
            PeerRoles.Of(certificate) ?? "",
            "",
            certificate.NotBefore.ToUniversalTime() + CertificateAuthority.Backdate,
            certificate.NotAfter.ToUniversalTime(),
            null);
    }

    /// <summary>Null: the peer may be spoken with. Asked at each handshake, and for all links when the book changes.</summary>
    private string? Refuse(PeerIdentity peer)
    {
        var why = _book.Certificates.GetValueOrDefault(peer.Serial)?.Revoked is { } revoked
            ? $"the certificate of {peer.Name} was revoked at {revoked.UtcDateTime:u}; to come back, join again with a token of this seed"
            : peer is { Role: PeerRoles.Agent, NodeId.Length: 0, Address: { } from } && !_own.Contains(from)
                ? "this certificate is for agents on the seed's own machine; join from here with NodeAgent join and a token of Seed token "
                    + "create"
                : null;
        if (why is not null)
        {
            _refusals.Add(peer.Name, peer.Who, why);
        }

        return why;
    }

    private AccessDenied? Judge(PeerIdentity peer, ActorPath? to, object message)
    {
        var refusal = RolePolicy.Judge(peer, to, message);
        if (refusal is not null)
        {
            _refusals.Add(peer.Name, peer.Who, refusal.Why);
        }

        return refusal;
    }

    /// <summary>A seed may run for years, and its certificate lasts one.</summary>
    private async Task RenewOwnAsync()
    {
        try
        {
            var made = _authority is null
                ? await LocalCertificates.PrepareAsync(_folder, _seedName, _time, _note, _first.AskAsync, _ownAgent).ConfigureAwait(false)
                : await PrepareAsync(_folder, _seedName, _time, _note, _ownAgent).ConfigureAwait(false);
            if (made)
            {
                PeerLinks.Of(_system).ReloadCertificate();
                _note("the certificates of this machine's own programs were renewed and are in use");
            }
        }
        catch (UserError e)
        {
            _note($"the certificates of this machine's own programs could not be renewed, will try again: {e.Message}");
        }
    }

    private void Refused(string name, string who, string why)
    {
        _note($"refused {(name.Length > 0 ? name + ", " : "")}{who}: {why}");
        _refusals.Add(name, who, why);
    }

    private void Look()
    {
        var stamp = _store.Stamp;
        if (stamp == _stamp)
        {
            return;
        }

        try
        {
            var before = _book;
            _book = _store.Read();
            _stamp = stamp;
            _problem = "";
            var revoked = _book.Certificates.Values
                .Where(c => c.Revoked is not null && before.Certificates.GetValueOrDefault(c.Serial)?.Revoked is null)
                .ToList();
            if (revoked.Count > 0)
            {
                _note($"revoked: {string.Join(", ", revoked.Select(c => $"{c.Name} ({c.Role})").Distinct())}");
                PeerLinks.Of(_system).Recheck();
            }

            TellPeers(before);
        }
        catch (UserError e)
        {
            // The book in memory still holds; who was revoked stays out.
            if (_problem != e.Message)
            {
                _note($"tokens and revocations can't be read, goes on with those it knows: {_problem = e.Message}");
            }
        }
    }
}

/// <summary>
/// Adds refusals to the events: the same one at most every ten minutes, and a limited number an hour, whatever strangers do.
/// </summary>
internal sealed class RefusalReport(TimeProvider time, Action<PeerRefused> tell)
{
    private const int MostPerHour = 200;
    private static readonly TimeSpan Silence = TimeSpan.FromMinutes(10);
    private static readonly TimeSpan Hour = TimeSpan.FromHours(1);

    private readonly Dictionary<(string, string, string), long> _told = [];
    private long _hourBegan = time.GetTimestamp();
    private int _inHour;

    public void Add(string name, string who, string why)
    {
        lock (_told)
        {
            var now = time.GetTimestamp();
            if (_told.TryGetValue((name, who, why), out var last) && time.GetElapsedTime(last, now) < Silence)
            {
                return;
            }

            if (time.GetElapsedTime(_hourBegan, now) > Hour)
            {
                _told.Clear();
                _hourBegan = now;
                _inHour = 0;
            }

            if (++_inHour > MostPerHour)
            {
                return;
            }

            _told[(name, who, why)] = now;
        }

        tell(new PeerRefused(name, who, why));
    }
}

/// <summary>The addresses of this machine, refreshed now and then since interfaces come and go.</summary>
internal sealed class HostAddresses(TimeProvider time)
{
    private static readonly TimeSpan Fresh = TimeSpan.FromSeconds(10);

    private readonly ConcurrentDictionary<IPAddress, bool> _known = new();
    private long _since = time.GetTimestamp();

    public bool Contains(IPAddress address)
    {
        if (IPAddress.IsLoopback(address))
        {
            return true;
        }

        if (time.GetElapsedTime(Interlocked.Read(ref _since)) > Fresh)
        {
            _known.Clear();
            Interlocked.Exchange(ref _since, time.GetTimestamp());
        }

        return _known.GetOrAdd(address, a => NetworkInterface.GetAllNetworkInterfaces()
            .SelectMany(i => i.GetIPProperties().UnicastAddresses)
            .Any(u => u.Address.Equals(a)));
    }
}
