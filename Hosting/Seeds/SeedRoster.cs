using System.Collections.Immutable;

namespace ClusterMonitor.Hosting;

/// <param name="Name">What it calls itself; empty until it has answered once.</param>
/// <param name="Addresses">Where it is tried, in this order; at least one.</param>
public sealed record KnownSeed(string Name, ImmutableArray<HostPort> Addresses)
{
    /// <summary>Identifies it as long as it is known, with or without a name.</summary>
    public string Key => Addresses[0].ToString();

    /// <summary>Keeps the first address, these, and the newest of the others. Seeds with one database are one seed here.</summary>
    internal KnownSeed Also(IReadOnlyCollection<HostPort> more)
    {
        var former = Addresses.Skip(1).Except(more).TakeLast(1);
        return more.All(Addresses.Contains) ? this : this with { Addresses = [.. Addresses.Take(1).Union(former).Union(more)] };
    }
}

/// <summary>
/// The seeds of a cluster, as an agent or a dashboard knows them: those it was given, and those that seeds reported, so that nobody has
/// to configure a thousand machines for another seed. Pure; a change without effect returns the same object.
/// </summary>
/// <param name="Seeds">The seeds in use, those it was given first.</param>
/// <param name="Gone">Seeds that were removed from the cluster: remembered, as a configuration may still list them.</param>
public sealed record SeedRoster(ImmutableArray<KnownSeed> Seeds, ImmutableArray<KnownSeed> Gone)
{
    public static SeedRoster Empty { get; } = new([], []);

    /// <summary>At the start of a program: what it was given, completed by what it remembers.</summary>
    /// <param name="given">By a person.</param>
    /// <param name="remembered">From its last life. Where nothing of it is among what was given, it is of another cluster, and not
    /// believed.</param>
    public static SeedRoster Of(IReadOnlyCollection<HostPort> given, SeedRoster remembered)
    {
        if (!remembered.Seeds.Concat(remembered.Gone).Any(s => s.Addresses.Intersect(given).Any()))
        {
            remembered = Empty;
        }

        var seeds = new List<KnownSeed>();
        foreach (var address in given.Where(a => !remembered.Gone.Any(s => s.Addresses.Contains(a))
            && !seeds.Any(s => s.Addresses.Contains(a))))
        {
            seeds.Add(remembered.Seeds.FirstOrDefault(s => s.Addresses.Contains(address)) ?? new KnownSeed("", [address]));
        }

        seeds.AddRange(remembered.Seeds.Except(seeds));

        // Given nothing but seeds that were removed, it trusts the configuration more than its memory.
        return seeds.Count > 0
            ? remembered with { Seeds = [.. seeds] }
            : new SeedRoster([.. given.Distinct().Select(a => new KnownSeed("", [a]))], []);
    }

    /// <summary>
    /// Sets the name of the seed with this key. If another one has the same name, both are one seed with two addresses.
    /// </summary>
    public SeedRoster Met(string key, string name)
    {
        if (string.IsNullOrEmpty(name) || Seeds.FirstOrDefault(s => s.Key == key) is not { } here || here.Name == name)
        {
            return this;
        }

        if (Seeds.FirstOrDefault(s => s.Name == name) is not { } same)
        {
            return this with { Seeds = Seeds.Replace(here, here with { Name = name }) };
        }

        var (first, second) = Seeds.IndexOf(here) < Seeds.IndexOf(same) ? (here, same) : (same, here);
        return this with { Seeds = Seeds.Replace(first, first.Also(second.Addresses) with { Name = name }).Remove(second) };
    }

    /// <summary>Names and addresses in a seed's report; invalid ones are skipped.</summary>
    public static IEnumerable<(string Name, HostPort Address)> Places(IEnumerable<SeedPlace> told)
    {
        foreach (var place in told)
        {
            if (HostPort.TryParse(place.Address, null, out var address, out _))
            {
                yield return (place.Name, address);
            }
        }
    }

    /// <summary>Adds the seeds of another seed's report.</summary>
    public SeedRoster Told(IEnumerable<(string Name, HostPort Address)> others, IReadOnlyCollection<string> gone)
    {
        var next = this;
        foreach (var seed in others.Where(o => NodeName.IsValid(o.Name) && !gone.Contains(o.Name)).GroupBy(o => o.Name))
        {
            next = next.With(seed.Key, [.. seed.Select(o => o.Address).Distinct()]);
        }

        foreach (var seed in next.Seeds.Where(s => gone.Contains(s.Name)))
        {
            // The last seed always stays: without any there would be nobody to correct the list.
            next = next.Seeds.Length > 1 ? new SeedRoster(next.Seeds.Remove(seed), next.Gone.Add(seed)) : next;
        }

        return next;
    }

    /// <summary>Applies a seed's report of the other seeds, including the addresses of revoked seeds of a shared database.</summary>
    public SeedRoster Apply(SeedsKnown known)
    {
        ArgumentNullException.ThrowIfNull(known);
        var running = Places(known.Others).ToList();
        var next = Told(running, known.Gone);

        // A new seed may have taken over the address of a revoked one.
        var gone = next.Gone.RemoveAll(s => running.Any(r => s.Addresses.Contains(r.Address)));
        foreach (var (name, address) in Places(known.Revoked).Where(r => NodeName.IsValid(r.Name)))
        {
            gone = gone.Any(s => s.Addresses.Contains(address)) ? gone : gone.Add(new KnownSeed(name, [address]));
        }

        return gone.SequenceEqual(next.Gone) ? next : next with { Gone = gone };
    }

    /// <summary>The addresses to try for the seed with this key. Those of revoked seeds are left out, unless there is no other.</summary>
    public IReadOnlyList<HostPort> AddressesOf(string key)
    {
        var all = Seeds.FirstOrDefault(s => s.Key == key)?.Addresses ?? [];
        var usable = all.RemoveAll(address => Gone.Any(s => s.Addresses.Contains(address)));
        return usable.IsEmpty ? all : usable;
    }

    /// <summary>Replaces a seed's addresses by its current one, and adds the seed if it is new.</summary>
    public SeedRoster WithAddress(string name, HostPort address)
    {
        var next = Told([(name, address)], []);
        return next.Seeds.FirstOrDefault(s => s.Name == name) is { Addresses.Length: > 1 } seed
            ? next with { Seeds = next.Seeds.Replace(seed, seed with { Addresses = [address] }) }
            : next;
    }

    /// <summary>Moves a seed to the front, if it is known.</summary>
    public SeedRoster WithFirst(string name) => Seeds.Skip(1).FirstOrDefault(s => s.Name == name) is { } seed
        ? this with { Seeds = Seeds.Remove(seed).Insert(0, seed) }
        : this;

    /// <summary>For a file: a line each.</summary>
    public IEnumerable<string> ToLines() =>
        Seeds.Where(s => s.Name.Length > 0).Select(s => Line("seed", s)).Concat(Gone.Select(s => Line("gone", s)));

    /// <summary>From such lines; what is none is passed over.</summary>
    public static SeedRoster Parse(IEnumerable<string> lines)
    {
        var seeds = new List<KnownSeed>();
        var gone = new List<KnownSeed>();
        foreach (var words in lines
            .Select(l => l.Split(' ', StringSplitOptions.RemoveEmptyEntries))
            .Where(w => w.Length > 2 && NodeName.IsValid(w[1])))
        {
            var addresses = words
                .Skip(2)
                .Select(w => HostPort.TryParse(w, null, out var a, out _) ? a : default)
                .Where(a => a != default)
                .ToImmutableArray();
            if (addresses.Length > 0 && words[0] is "seed" or "gone")
            {
                (words[0] == "seed" ? seeds : gone).Add(new KnownSeed(words[1], addresses));
            }
        }

        return new SeedRoster([.. seeds], [.. gone]);
    }

    private SeedRoster With(string name, ImmutableArray<HostPort> addresses)
    {
        var known = Seeds.FirstOrDefault(s => s.Name == name)
            ?? Seeds.FirstOrDefault(s => s.Name.Length == 0 && s.Addresses.Intersect(addresses).Any());
        var now = known is null ? new KnownSeed(name, addresses) : known.Also(addresses);
        now = now.Name == name ? now : now with { Name = name };
        var gone = Gone.RemoveAll(s => s.Name == name);
        return known is null ? new SeedRoster(Seeds.Add(now), gone)
            : ReferenceEquals(known, now) && gone.Length == Gone.Length ? this
            : new SeedRoster(Seeds.Replace(known, now), gone);
    }

    private static string Line(string word, KnownSeed seed) => $"{word} {seed.Name} {string.Join(' ', seed.Addresses)}";
}
