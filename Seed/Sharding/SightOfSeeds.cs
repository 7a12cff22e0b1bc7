using System.Collections.Concurrent;
using ClusterMonitor.Seed.Membership;

namespace ClusterMonitor.Seed.Sharding;

/// <summary>
/// Evidence of the seeds of a database about the agents that are linked to them: the singleton's evidence. Thread-safe.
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
    public IActorRef? SpeakerOf(Address agent) => _seedOf.TryGetValue(agent, out var seed) ? _seeds.GetValueOrDefault(seed)?.Speaks : null;

    /// <summary>An agent is linked to the seed with this address.</summary>
    public void Linked(Address agent, Address seed) => _seedOf[agent] = seed;

    /// <summary>A seed has reported its silent agents.</summary>
    public void Hear(IActorRef speaks, SeedSight sight)
    {
        var silent = sight.Silent.ToDictionary(s => Address.Parse(s.Address), s => s.Ms);
        _seeds[speaks.Path.Address] = new Sight(speaks, sight.Address, clock.GetTimestamp(), silent) { Files = sight.Files };
        Forget();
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
    public long? SilentMs(Address address) =>
        _seedOf.TryGetValue(address, out var seed) && _seeds.TryGetValue(seed, out var sight)
            && sight.Silent.GetValueOrDefault(address) is var silent && silent < long.MaxValue
            ? Math.Max(0, silent + Counted(clock.GetElapsedTime(sight.At)) - (seed.HasLocalScope ? CutOffMs() : 0))
            : null;

    /// <summary>
    /// A seed that hears no other one may be cut off itself, and then hears none of its agents either. It soon learns whether it goes on.
    /// </summary>
    /// <returns>Silence that doesn't count against its agents.</returns>
    private long CutOffMs()
    {
        var alone = _seeds.Where(s => s.Key.HasGlobalScope).Select(s => clock.GetElapsedTime(s.Value.At)).DefaultIfEmpty().Min();
        return alone > Usual && alone < Usual + Move ? (long)(alone - Usual).TotalMilliseconds : 0;
    }

    /// <summary>The silence of a seed says nothing about its agents, until they had time to reach another one.</summary>
    private static long Counted(TimeSpan silence) =>
        (long)(silence < Usual ? silence : silence < Usual + Move ? Usual : silence - Move).TotalMilliseconds;

    private sealed record Sight(IActorRef Speaks, string Place, long At, IReadOnlyDictionary<Address, long> Silent)
    {
        public required IReadOnlyDictionary<string, ulong> Files { get; init; }
    }
}
