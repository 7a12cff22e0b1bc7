using ClusterMonitor.Seed.Certificates;
using ClusterMonitor.Seed.ControlPlane.Auth;
using ClusterMonitor.Seed.ControlPlane.Store;

namespace ClusterMonitor.Seed.Configuration.Kinds;

/// <summary>
/// Manages the <c>remote-agents</c> entry, which lets a seed with the default listen address accept remote agents. An explicitly configured
/// listen address takes precedence and is listed as a read-only entry.
/// </summary>
internal sealed class ListenersKind(MonitorSettings settings) : IConfigKind
{
    public const string Kind = "listeners";
    public const string RemoteAgents = "remote-agents";
    public const string OpenPortKey = "open-port";

    private const string ExpectedAddress = "a DNS name, an IP address or an https:// URL, such as seed.example or 10.0.0.5:4053";

    private const string HostKey = "monitor.seed.host";

    public string Name => Kind;

    public Permission ReadPermission => Permission.ManageNodes;

    public Permission WritePermission => Permission.Administer;

    public IReadOnlyDictionary<string, HoconObject> DefaultEntries => CreateEntries(isEnabled: false);

    public IReadOnlyDictionary<string, HoconObject> GetFileEntries(ConfigSnapshot snapshot) => settings.IsDefault(HostKey)
        ? ImmutableDictionary<string, HoconObject>.Empty
        : CreateEntries(isEnabled: !JoinAddressResolver.IsLoopback(settings.GetHost(HostKey)));

    public bool IsSecret(HoconObject body, IReadOnlyList<string> path) => false;

    public PreparedChange Prepare(string name, HoconObject? body, ConfigSnapshot snapshot, Caller caller)
    {
        if (body is not null && name != RemoteAgents)
        {
            throw new HoconException(body.Origin, $"unknown listener \"{name}\": must be {RemoteAgents}");
        }

        var port = settings.GetPort("monitor.seed.port");
        if (body is not null && ReadAccess(body, port) is { Address.IsTunnel: true } && !body.TryGet(OpenPortKey, out _))
        {
            // A URL does not open the port, but agents may already be using it.
            var isOpen = new HoconScalar(IsPortOpen(snapshot, port) ? "true" : "false", quoted: false, body.Origin);
            body = new HoconObject([.. body.Fields, new(OpenPortKey, isOpen)], body.Origin);
        }

        return KindHelpers.CreateChange(Kind, name, body);
    }

    public string? GetPruneRefusal(string name, ConfigSnapshot snapshot, Caller caller) =>
        caller.Credential == "certificate" ? "you may be connected through it" : null;

    /// <summary>Returns how remote agents connect, or null if the stored entry is missing, disabled or overridden.</summary>
    /// <param name="port">The port that the seed listens on.</param>
    /// <exception cref="HoconException">The stored entry is invalid.</exception>
    public RemoteAccess? GetRemoteAccess(ConfigSnapshot snapshot, int port) =>
        settings.IsDefault(HostKey) && snapshot.Find(Kind, RemoteAgents) is { } entry ? ReadAccess(entry.ParseBody(), port) : null;

    private static RemoteAccess? ReadAccess(HoconObject body, int defaultPort)
    {
        var block = new ConfigBlock(body, RemoteAgents);
        var isEnabled = block.GetBoolean("enabled", defaultValue: true);
        HostPort? address = block.Contains("address") ? block.GetSeedAddress("address", defaultPort, ExpectedAddress) : null;

        // Earlier releases opened the port for every address, and their entries lack this key.
        var isPortOpen = block.GetBoolean(OpenPortKey, defaultValue: true);
        block.RejectUnknownKeys();
        if (!isEnabled)
        {
            return null;
        }

        if (address is not { Host: var host })
        {
            throw block.CreateMissingKeyError("address");
        }

        if (JoinAddressResolver.IsLoopback(host) || LocalAddressResolver.IsWildcard(host))
        {
            throw block.CreateInvalidValueError("address", "a host name or IP address that other hosts can reach");
        }

        if (!isPortOpen && !address.Value.IsTunnel)
        {
            throw block.CreateInvalidValueError(OpenPortKey, "true unless the address is an https:// URL");
        }

        return new RemoteAccess(address.Value, isPortOpen);
    }

    private bool IsPortOpen(ConfigSnapshot snapshot, int port)
    {
        try
        {
            return GetRemoteAccess(snapshot, port) is { IsPortOpen: true };
        }
        catch (HoconException)
        {
            // An invalid entry is not applied, and it must be possible to replace it.
            return false;
        }
    }

    private Dictionary<string, HoconObject> CreateEntries(bool isEnabled)
    {
        var origin = settings.GetOrigin(HostKey);
        var address = JoinAddressResolver.GetJoinAddress(settings, lastBoundAddress: null, isForSeed: false).Address;
        var enabled = new HoconScalar(isEnabled ? "true" : "false", quoted: false, origin);
        var body = new HoconObject(
            [new("enabled", enabled), new("address", new HoconScalar(address.ToString(), quoted: true, origin))], origin);
        return new() { [RemoteAgents] = body };
    }
}
