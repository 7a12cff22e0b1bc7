using System.Runtime.CompilerServices;
using ClusterMonitor.Hosting.Links;

namespace ClusterMonitor.Client;

/// <summary>The doors for dashboards of all known seeds: it uses one, and the next one when that does not answer.</summary>
/// <param name="seeds">The known seeds; the first is tried first.</param>
/// <param name="file">File to store them in; null: none.</param>
internal sealed class SeedFailover(ActorSystem system, SeedList seeds, string? file)
{
    // In a box: it is read by one thread while another one changes it.
    private volatile StrongBox<HostPort> _seed = new(seeds.Now.Seeds[0].Addresses[0]);
    private IActorRef? _door;

    /// <summary>Forwards messages to the door of the current seed; the answers come straight back.</summary>
    public IActorRef Door => _door ??= system.ActorOf(Props.Create(typeof(Porter), this), "door");

    public HostPort Seed => _seed.Value;
    public IReadOnlyList<HostPort> All => [.. seeds.Now.Seeds.SelectMany(s => s.Addresses)];

    /// <summary>This one does not answer: the next one, the first one after the last.</summary>
    public void Next()
    {
        var all = All;
        _seed = new(all[(all.ToList().IndexOf(Seed) + 1) % all.Count]);
    }

    /// <summary>The current seed answered, with the list of seeds.</summary>
    public void Met(DashboardWelcome welcome)
    {
        var before = seeds.Now;
        var key = before.Seeds.FirstOrDefault(s => s.Addresses.Contains(Seed))?.Key ?? "";
        seeds.Learn(known => known.Met(key, welcome.Seed.Name).Told(SeedRoster.Places(welcome.Others), welcome.Gone));
        if (file is null || ReferenceEquals(before, seeds.Now) || seeds.Now.Seeds.Length == 1)
        {
            return;
        }

        try
        {
            SeedList.Write(file, seeds.Now, FileModes.GroupFile);
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            // Another user's folder: its owner remembers them.
        }
    }

    private sealed class Porter : ReceiveActor
    {
        public Porter(SeedFailover doors) =>
            ReceiveAny(message => Context.ActorSelection(SeedActorPaths.Of(Context.System, doors.Seed, "dashboards")).Tell(
                message, Sender));
    }
}
