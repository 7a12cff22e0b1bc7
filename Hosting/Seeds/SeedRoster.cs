using System.Collections.Immutable;

namespace ClusterMonitor.Hosting.Seeds;

/// <param name="Name">The seed's name, or an empty string until the seed has responded.</param>
/// <param name="Addresses">The addresses in the order in which they are tried. There is at least one.</param>
public sealed record KnownSeed(string Name, ImmutableArray<HostPort> Addresses)
{
    /// <summary>Gets a stable identifier for the seed, which is known before the seed has responded.</summary>
    public string Key => HasReusedAddress ? $"{Addresses[0]}/{Name}" : Addresses[0].ToString();

    /// <summary>Gets whether the first address also identifies another seed, which has since moved.</summary>
    internal bool HasReusedAddress { get; init; }

    /// <summary>Gets the addresses that the seed has announced, newest first. They are tried before <see cref="Addresses"/>.</summary>
    public ImmutableArray<HostPort> Announced { get; init; } = [];

    /// <summary>
    /// Adds addresses. Of the existing addresses, only the first, the most recently added and the tunnels are kept. Seeds that share a
    /// database are treated as one seed.
    /// </summary>
    internal KnownSeed WithAddresses(IReadOnlyCollection<HostPort> addresses)
    {
        var kept = Addresses.Where((address, index) => index == 0 || address.IsTunnel);
        var previous = Addresses.Skip(1).Except(addresses).TakeLast(1);
        return addresses.All(Addresses.Contains) ? this : this with { Addresses = [.. kept.Union(previous).Union(addresses)] };
    }
}

/// <summary>
/// The immutable set of seeds known to an agent or dashboard. It combines configured and discovered seeds, so that adding a seed does not
/// require reconfiguring every node. An update that changes nothing returns the same instance.
/// </summary>
/// <param name="Seeds">The active seeds, with the configured seeds first.</param>
/// <param name="Removed">The seeds removed from the cluster, which are tracked because the configuration may still list them.</param>
public sealed record SeedRoster(ImmutableArray<KnownSeed> Seeds, ImmutableArray<KnownSeed> Removed)
{
    public static SeedRoster Empty { get; } = new([], []);

    /// <summary>Creates the initial roster from the configured and saved seeds.</summary>
    /// <param name="configured">The configured seed addresses.</param>
    /// <param name="saved">
    /// The roster saved by the previous run. If it shares no address with the configuration, it belongs to a different cluster and is
    /// ignored.
    /// </param>
    public static SeedRoster Create(IReadOnlyCollection<HostPort> configured, SeedRoster saved)
    {
        if (!saved.Seeds.Concat(saved.Removed).Any(s => s.Addresses.Intersect(configured).Any()))
        {
            saved = Empty;
        }

        var seeds = new List<KnownSeed>();
        foreach (var address in configured.Where(a => !saved.Removed.Any(s => s.Addresses.Contains(a))
            && !seeds.Any(s => s.Addresses.Contains(a))))
        {
            seeds.Add(saved.Seeds.FirstOrDefault(s => s.Addresses.Contains(address)) ?? new KnownSeed("", [address]));
        }

        seeds.AddRange(saved.Seeds.Except(seeds));

        // If no active seed remains, the configuration takes precedence over the saved roster.
        return seeds.Count > 0
            ? saved with { Seeds = [.. seeds] }
            : new SeedRoster([.. configured.Distinct().Select(a => new KnownSeed("", [a]))], []);
    }

    /// <summary>
    /// Sets the name of the seed with the given key. If another entry has the same name, the two are merged into one seed.
    /// </summary>
    public SeedRoster WithName(string key, string name)
    {
        if (string.IsNullOrEmpty(name) || Seeds.FirstOrDefault(s => s.Key == key) is not { } current || current.Name == name)
        {
            return this;
        }

        if (Seeds.FirstOrDefault(s => s.Name == name) is not { } duplicate)
        {
            return this with { Seeds = Seeds.Replace(current, current with { Name = name }) };
        }

        var (first, second) = Seeds.IndexOf(current) < Seeds.IndexOf(duplicate) ? (current, duplicate) : (duplicate, current);
        return this with { Seeds = Seeds.Replace(first, first.WithAddresses(second.Addresses) with { Name = name }).Remove(second) };
    }

    /// <summary>Records the address that the seed with the given key has announced.</summary>
    /// <param name="current">The address in use. It is kept if it was announced earlier, because the new one may be wrong.</param>
    public SeedRoster WithAnnouncedAddress(string key, HostPort address, HostPort? current)
    {
        if (Seeds.FirstOrDefault(s => s.Key == key) is not { } seed || seed.Announced.FirstOrDefault() == address)
        {
            return this;
        }

        var fallback = seed.Announced.Where(previous => previous == current && previous != address);
        return this with { Seeds = Seeds.Replace(seed, seed with { Announced = [address, .. fallback] }) };
    }

    public SeedRoster WithoutAnnouncedAddresses() => this with { Seeds = [.. Seeds.Select(seed => seed with { Announced = [] })] };

    /// <summary>Returns the latest address that the seed with the given key has announced, or an empty string if there is none.</summary>
    public string GetAnnouncedAddress(string key) =>
        Seeds.FirstOrDefault(s => s.Key == key) is { Announced: [var address, ..] } ? address.ToString() : "";

    /// <summary>Parses the names and addresses that a seed reported, skipping invalid addresses.</summary>
    public static IEnumerable<(string Name, HostPort Address)> ParseAddresses(IEnumerable<SeedEndpoint> reported)
    {
        foreach (var entry in reported)
        {
            if (HostPort.TryParse(entry.Address, null, out var address, out _))
            {
                yield return (entry.Name, address);
            }
        }
    }

    /// <summary>Merges the active and removed seeds reported by another seed.</summary>
    public SeedRoster Merge(IEnumerable<(string Name, HostPort Address)> others, IReadOnlyCollection<string> removed)
    {
        var next = this;
        foreach (var seed in others.Where(o => NodeName.IsValid(o.Name) && !removed.Contains(o.Name)).GroupBy(o => o.Name))
        {
            next = next.AddOrUpdate(seed.Key, [.. seed.Select(o => o.Address).Distinct()]);
        }

        foreach (var seed in next.Seeds.Where(s => removed.Contains(s.Name)))
        {
            // Never remove the last seed, because the list could not be updated afterward.
            if (next.Seeds.Length > 1)
            {
                next = new SeedRoster(next.Seeds.Remove(seed), next.Removed.Add(seed));
            }
        }

        return next;
    }

    /// <summary>
    /// Updates the roster from the list of other seeds that a seed reported. The list includes the addresses of revoked seeds that shared
    /// the reporting seed's database.
    /// </summary>
    public SeedRoster Apply(KnownSeeds known)
    {
        ArgumentNullException.ThrowIfNull(known);
        var running = ParseAddresses(known.Others).ToList();
        var next = Merge(running, known.Gone);

        // A new seed may have reused the address of a revoked seed.
        var removed = next.Removed.RemoveAll(s => running.Any(r => s.Addresses.Contains(r.Address)));
        foreach (var (name, address) in ParseAddresses(known.Revoked).Where(r => NodeName.IsValid(r.Name)))
        {
            if (!removed.Any(s => s.Addresses.Contains(address)))
            {
                removed = removed.Add(new KnownSeed(name, [address]));
            }
        }

        return removed.SequenceEqual(next.Removed) ? next : next with { Removed = removed };
    }

    /// <summary>
    /// Returns the addresses to try for the seed with the given key. Addresses of revoked seeds are excluded unless no others remain. A
    /// seed that is reached through a tunnel is never dialed directly, unless it has announced such an address.
    /// </summary>
    public IReadOnlyList<HostPort> GetAddresses(string key)
    {
        var seed = Seeds.FirstOrDefault(s => s.Key == key);
        var all = seed?.Addresses ?? [];
        if (all.Any(address => address.IsTunnel))
        {
            all = all.RemoveAll(address => !address.IsTunnel);
        }

        var reused = Seeds.Where(other => other.HasReusedAddress && other.Key != key).Select(other => other.Addresses[0]);
        all = [.. (seed?.Announced ?? []).Union(seed is { Announced.IsEmpty: false } ? all.Except(reused) : all)];
        var usable = all.RemoveAll(address => Removed.Any(s => s.Addresses.Contains(address)));
        return usable.IsEmpty ? all : usable;
    }

    /// <summary>Returns true if tunnels are in use, but there are fewer of them than seeds. Seeds do not announce their URLs.</summary>
    public bool IsMissingTunnels(KnownSeeds known)
    {
        ArgumentNullException.ThrowIfNull(known);

        // A seed with a shared database includes itself in the list.
        var seedCount = known.Together ? known.Others.Count : Seeds.Count(seed => seed.Name.Length > 0);
        var tunnelCount = Seeds.Sum(seed => seed.Addresses.Count(address => address.IsTunnel));
        return tunnelCount > 0 && tunnelCount < seedCount;
    }

    /// <summary>Replaces a seed's addresses with the given address, adding the seed if it is not yet known.</summary>
    public SeedRoster WithAddress(string name, HostPort address)
    {
        var next = Merge([(name, address)], []);
        return next.Seeds.FirstOrDefault(s => s.Name == name) is { Addresses.Length: > 1 } seed
            ? next with { Seeds = next.Seeds.Replace(seed, seed with { Addresses = [address] }) }
            : next;
    }

    /// <summary>Moves the named seed to the front of the list, if present.</summary>
    public SeedRoster WithSeedFirst(string name) => Seeds.Skip(1).FirstOrDefault(s => s.Name == name) is { } seed
        ? this with { Seeds = Seeds.Remove(seed).Insert(0, seed) }
        : this;

    /// <summary>Serializes the roster with one line per seed. Announced addresses have their own line.</summary>
    public IEnumerable<string> ToLines() =>
    [
        .. Seeds.Where(s => s.Name.Length > 0).Select(s => FormatLine("seed", s.Name, s.Addresses)),
        .. Seeds.Where(s => s.Name.Length > 0 && !s.Announced.IsEmpty).Select(s => FormatLine("announced", s.Name, s.Announced)),
        .. Removed.Select(s => FormatLine("gone", s.Name, s.Addresses)),
    ];

    /// <summary>Parses the output of <see cref="ToLines"/>, skipping invalid lines.</summary>
    public static SeedRoster Parse(IEnumerable<string> lines)
    {
        var seeds = new List<KnownSeed>();
        var removed = new List<KnownSeed>();
        foreach (var fields in lines
            .Select(l => l.Split(' ', StringSplitOptions.RemoveEmptyEntries))
            .Where(w => w.Length > 2 && NodeName.IsValid(w[1])))
        {
            var addresses = fields
                .Skip(2)
                .Select(w => HostPort.TryParseSeed(w, null, out var a, out _) ? a : default)
                .Where(a => a != default)
                .ToImmutableArray();
            if (addresses.Length > 0 && fields[0] is "seed" or "gone")
            {
                (fields[0] == "seed" ? seeds : removed).Add(new KnownSeed(fields[1], addresses));
            }
            else if (fields[0] == "announced" && seeds.FindIndex(s => s.Name == fields[1]) is >= 0 and var index)
            {
                seeds[index] = seeds[index] with { Announced = addresses };
            }
        }

        return new SeedRoster([.. seeds.Select((seed, index) => MarkReusedAddress(seed, seeds.Take(index)))], [.. removed]);
    }

    private static KnownSeed MarkReusedAddress(KnownSeed seed, IEnumerable<KnownSeed> earlier) => seed with
    {
        HasReusedAddress = earlier.Any(other => other.Addresses[0] == seed.Addresses[0] && !other.Announced.IsEmpty
            && other.Announced[0] != seed.Addresses[0]),
    };

    private SeedRoster AddOrUpdate(string name, ImmutableArray<HostPort> addresses)
    {
        var known = Seeds.FirstOrDefault(s => s.Name == name)
            ?? Seeds.FirstOrDefault(s => s.Name.Length == 0 && s.Addresses.Intersect(addresses).Any());
        var updated = known is null ? MarkReusedAddress(new KnownSeed(name, addresses), Seeds) : known.WithAddresses(addresses);
        if (updated.Name != name)
        {
            updated = updated with { Name = name };
        }

        var removed = Removed.RemoveAll(s => s.Name == name);
        return known is null ? new SeedRoster(Seeds.Add(updated), removed)
            : ReferenceEquals(known, updated) && removed.Length == Removed.Length ? this
            : new SeedRoster(Seeds.Replace(known, updated), removed);
    }

    private static string FormatLine(string keyword, string name, ImmutableArray<HostPort> addresses) =>
        $"{keyword} {name} {string.Join(' ', addresses)}";
}
