using ClusterMonitor.Seed.Certificates;
using ClusterMonitor.Seed.Configuration.Kinds;
using ClusterMonitor.Seed.ControlPlane.Auth;
using ClusterMonitor.Seed.Fleet;
using ClusterMonitor.Seed.Fleet.Nodes;

namespace ClusterMonitor.Seed.Configuration;

/// <summary>Announces a new address of the seed, and reports which agents have not confirmed it.</summary>
/// <param name="getOtherSeeds">Returns the addresses of the other seeds that have their own database.</param>
internal sealed class AnnounceAddressHandler(
    AnnouncedAddressEntry entry,
    ConfigService service,
    ICanTell router,
    int defaultPort,
    Func<IEnumerable<HostPort>> getOtherSeeds,
    TimeProvider time)
{
    private const string PendingReason = "no confirmation yet";

    public async Task<IMessage> HandleAsync(AnnounceAddress request, Caller caller)
    {
        if (request.Address.Length == 0)
        {
            return Describe(entry.Read(), await NodeSelection.ReadAsync(router).ConfigureAwait(false));
        }

        var address = Parse(request.Address);
        var notes = UpdateJoinAddress(address, request.User, caller);
        entry.Write(address, request.User);
        var text = address.ToString();
        var fleet = await NodeSelection
            .WaitAsync(router, time, state => Describe(text, state).Unconfirmed.All(node => node.Reason != PendingReason))
            .ConfigureAwait(false);
        return new AddressAnnouncement(Describe(text, fleet)) { Notes = { notes } };
    }

    private static AddressAnnouncement Describe(string address, FleetState fleet)
    {
        var announcement = new AddressAnnouncement { Address = address };
        if (address.Length == 0)
        {
            return announcement;
        }

        var agents = fleet.Rows.Where(row => row.Identity is { IsDevice: false, SeedAddressSource: not SeedAddressSource.Embedded });
        foreach (var agent in agents.OrderBy(row => row.Name, NaturalOrder.Comparer))
        {
            if (agent.Identity.AnnouncedAddress == address)
            {
                announcement.ConfirmedCount++;
            }
            else
            {
                announcement.Unconfirmed.Add(new UnconfirmedNode { Name = agent.Name, Reason = GetReason(agent) });
            }
        }

        return announcement;
    }

    private static string GetReason(FleetRow agent) => agent switch
    {
        { Identity.SeedAddressSource: SeedAddressSource.Configured } => "the address is configured on the host; change it there",
        { Identity.SeedAddressSource: SeedAddressSource.Unspecified } => "the agent is too old; upgrade it, or set monitor.agent.seeds",
        { State: AvailabilityState.AvailabilityUp or AvailabilityState.AvailabilityJoining } => PendingReason,
        _ => "not connected; it is told when it connects to the old address",
    };

    private HostPort Parse(string text)
    {
        if (!HostPort.TryParseSeed(text, defaultPort, out var address, out var error))
        {
            throw new UserError($"invalid address: {error}");
        }

        // Agents repeat the address in their handshake, which the seed would reject.
        if (address.ToString().Length > HandshakeValidator.MaxStringLength)
        {
            throw new UserError($"the address must be at most {HandshakeValidator.MaxStringLength} characters");
        }

        if (LocalAddressResolver.IsWildcard(address.Host))
        {
            throw new UserError($"agents cannot connect to {address.Host}; specify a host name or IP address of the seed");
        }

        return getOtherSeeds().Contains(address)
            ? throw new UserError($"{address} is the address of another seed; run the command on that seed's host")
            : address;
    }

    /// <returns>The notes for the user.</returns>
    private string[] UpdateJoinAddress(HostPort address, string author, Caller caller)
    {
        if (JoinAddressResolver.IsLoopback(address.Host))
        {
            return [$"Only agents on the seed's host can reach {address}. The others keep using their previous address."];
        }

        if (service.Find(ListenersKind.Kind, ListenersKind.RemoteAgents) is not { Source: ConfigItemSource.Store } listener
            || HoconReader.Read(listener.Body, listener.Name) is var previous && !previous.IsEnabled())
        {
            return [];
        }

        if (!address.IsTunnel && !new ConfigBlock(previous, listener.Name).GetBoolean(ListenersKind.OpenPortKey, defaultValue: true))
        {
            throw new UserError(
                $"the agent port is closed, so agents could not connect to {address}; announce an https:// URL, or first open the port "
                    + $"with `clustermonitor node add --address {address}`");
        }

        var body = HoconObject.Empty.WithValue(["address"], new HoconScalar(address.ToString(), quoted: true, default));
        var request = new PutConfig
        {
            Kind = ListenersKind.Kind,
            Name = ListenersKind.RemoteAgents,
            Body = ConfigJson.Serialize(body),
            User = author,
        };
        service.Put(request, caller);
        return ["New install and join commands use this address."];
    }
}
