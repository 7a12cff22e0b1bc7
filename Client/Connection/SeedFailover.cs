using System.Runtime.CompilerServices;
using ClusterMonitor.Hosting.Links;
using ClusterMonitor.Hosting.Seeds;

namespace ClusterMonitor.Client.Connection;

/// <summary>
/// Routes dashboard requests to one of the known seeds and fails over to the next when the current seed does not respond.
/// </summary>
/// <param name="seeds">The known seeds, in the order in which they are tried.</param>
/// <param name="file">The file in which to persist the seed list, or null to disable persistence.</param>
internal sealed class SeedFailover(ActorSystem system, SeedRosterStore seeds, string? file)
{
    // Boxed so that the value can be read and replaced atomically from different threads.
    private volatile StrongBox<HostPort> _currentSeed = new(seeds.Current.Seeds[0].Addresses[0]);
    private IActorRef? _router;

    /// <summary>Gets the actor that forwards messages to the current seed. Responses go directly to the original sender.</summary>
    public IActorRef Router => _router ??= system.ActorOf(Props.Create(typeof(ForwardingActor), this), "door");

    public HostPort CurrentSeed => _currentSeed.Value;
    public IReadOnlyList<HostPort> AllAddresses => [.. seeds.Current.Seeds.SelectMany(s => s.Addresses)];

    /// <summary>Switches to the next seed address, wrapping around after the last.</summary>
    public void SwitchToNextSeed()
    {
        var all = AllAddresses;
        _currentSeed = new(all[(all.ToList().IndexOf(CurrentSeed) + 1) % all.Count]);
    }

    /// <summary>Updates the known seeds from the current seed's welcome message.</summary>
    public void HandleWelcome(DashboardWelcome welcome)
    {
        var previous = seeds.Current;
        var key = previous.Seeds.FirstOrDefault(s => s.Addresses.Contains(CurrentSeed))?.Key ?? "";
        seeds.Update(roster => roster.WithName(key, welcome.Seed.Name).Merge(SeedRoster.ParseAddresses(welcome.Others), welcome.Gone));
        if (file is null || ReferenceEquals(previous, seeds.Current) || seeds.Current.Seeds.Length == 1)
        {
            return;
        }

        try
        {
            SeedRosterStore.Write(file, seeds.Current, FileModes.GroupFile);
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            // The directory belongs to another user. The seed list is saved when that user connects.
        }
    }

    private sealed class ForwardingActor : ReceiveActor
    {
        public ForwardingActor(SeedFailover failover) =>
            ReceiveAny(message => Context.ActorSelection(SeedActorPaths.GetPath(Context.System, failover.CurrentSeed, "dashboards")).Tell(
                message, Sender));
    }
}
