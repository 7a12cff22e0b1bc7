using System.Collections.Concurrent;
using ClusterMonitor.Seed.Membership;

namespace ClusterMonitor.Seed.Sharding;

/// <summary>
/// Evidence of the seeds of a database about the agents that are linked to them: the singleton's evidence.
/// The singleton writes it; any thread may read.
/// </summary>
internal sealed class SightOfSeeds(TimeProvider clock) : IPeerEvidence
{
    /// <summary>Seeds report twice a second.</summary>
    private static readonly TimeSpan Usual = TimeSpan.FromSeconds(1);

    private static readonly TimeSpan Move = TimeSpan.FromMilliseconds(AvailabilityTiming.MoveMs);

    /// <summary>After this long without a word a seed has ended, with its links and clusters.</summary>
    private static readonly TimeSpan Gone = TimeSpan.FromSeconds(20);

    private readonly ConcurrentDictionary<Address, Address> _seedOf = [];
    private readonly ConcurrentDictionary<Address, Sight> _seeds = [];

    /// <summary>HOST:PORT of the seeds that live.</summary>
    public IReadOnlyList<string> Places => [.. _seeds.Values.Select(s => s.Place).Order(StringComparer.Ordinal)];

    /// <summary>Settings that differ from those of one seed, each with the address of a seed that has another.</summary>
    public IReadOnlyList<(string File, string Place)> FilesUnlike(string place)
    {
        var files = _seeds.Values.FirstOrDefault(s => s.Place == place)?.Files.ToList() ?? [];
        var unlike =
            from file in files
            from seed in _seeds.Values
            where seed.Files.TryGetValue(file.Key, out var hash) && hash != file.Value
            select (file.Key, seed.Place);
        return [.. unlike.Order()];
    }

    /// <summary>The actor that speaks for the seed to which the agent is linked; null: that seed is gone.</summary>
    public IActorRef? SpeakerOf(Address agent) => SightOf(agent)?.Speaks;

    /// <summary>An agent is linked to the seed with this address.</summary>
    public void Linked(Address agent, Address seed) => _seedOf[agent] = seed;

    /// <summary>A seed has reported its silent agents.</summary>
    public void Hear(IActorRef speaks, SeedSight sight)
    {
        var silent = sight.Silent.ToDictionary(s => Address.Parse(s.Address), s => s.Ms);
        NoticeLapses();
        _seeds[speaks.Path.Address] = new Sight(speaks, sight.Address, clock.GetTimestamp(), silent)
        {
            Files = sight.Files,
            Lapses = _seeds.GetValueOrDefault(speaks.Path.Address)?.Lapses ?? [],
        };
        NoticeLapses();
        Forget();
    }

    /// <summary>Whether the agent may have left its seed for another one, with a goodbye that was lost.</summary>
    public bool MayBeMoving(Address agent)
    {
        NoticeLapses();
        return SightOf(agent) is { } sight && IsExcused(agent, sight);
    }

    /// <summary>Forgets the seeds that are gone, with their agents.</summary>
    public void Forget()
    {
        foreach (var gone in _seeds.Where(s => clock.GetElapsedTime(s.Value.At) >= Gone).Select(s => s.Key).ToList())
        {
            _seeds.TryRemove(gone, out _);
            foreach (var agent in _seedOf.Where(a => a.Value.Equals(gone)).Select(a => a.Key).ToList())
            {
                _seedOf.TryRemove(agent, out _);
            }
        }
    }

    /// <inheritdoc/>
    public long? SilentMs(Address address)
    {
        if (SightOf(address) is not { } sight)
        {
            return null;
        }

        var told = sight.Silent.GetValueOrDefault(address);
        long? silent = told < long.MaxValue ? told + Counted(clock.GetElapsedTime(sight.At)) : null;
        return IsExcused(address, sight) ? Math.Min(silent ?? long.MaxValue, (long)Usual.TotalMilliseconds) : silent;
    }

    private Sight? SightOf(Address agent) => _seedOf.TryGetValue(agent, out var seed) ? _seeds.GetValueOrDefault(seed) : null;

    private bool IsExcused(Address agent, Sight sight) => sight.Lapses.Any(l => IsRecent(l.At) && !l.SilentBefore.Contains(agent));

    private bool IsRecent(long at) => clock.GetElapsedTime(at) < Usual + Move;

    /// <summary>The singleton's own seed has a lapse when it hears no other one: it may be the one that is cut off.</summary>
    private void NoticeLapses()
    {
        var others = _seeds.Where(s => s.Key.HasGlobalScope).Max(s => (long?)s.Value.At);
        foreach (var (seed, sight) in _seeds)
        {
            if ((seed.HasLocalScope ? others : sight.At) is { } heard
                && clock.GetElapsedTime(heard) > Usual && IsRecent(heard) && sight.Lapses.All(l => l.At != heard))
            {
                var since = (clock.GetElapsedTime(heard, sight.At) + Usual).TotalMilliseconds;
                var lapse = new Lapse(heard, [.. sight.Silent.Where(a => a.Value > since).Select(a => a.Key)]);
                _seeds[seed] = sight with { Lapses = [.. sight.Lapses.Where(l => IsRecent(l.At)), lapse] };
            }
        }
    }

    /// <summary>The silence of a seed says nothing about its agents, until they had time to reach another one.</summary>
    private static long Counted(TimeSpan silence) =>
        (long)(silence < Usual ? silence : silence < Usual + Move ? Usual : silence - Move).TotalMilliseconds;

    private sealed record Sight(IActorRef Speaks, string Place, long At, IReadOnlyDictionary<Address, long> Silent)
    {
        public required IReadOnlyDictionary<string, ulong> Files { get; init; }

        public required IReadOnlyList<Lapse> Lapses { get; init; }
    }

    /// <summary>A seed was not heard for a while. Its agents may have left it, and it learns that only when its network is back.</summary>
    /// <param name="At">When it was heard last.</param>
    /// <param name="SilentBefore">Agents whose silence has another reason.</param>
    private sealed record Lapse(long At, HashSet<Address> SilentBefore);
}
