using System.Security.Cryptography;
using ClusterMonitor.Seed.Configuration.Kinds;
using ClusterMonitor.Seed.ControlPlane.SharedConfig;
using ClusterMonitor.Seed.ControlPlane.Store;

namespace ClusterMonitor.Seed.Web.StatusPage;

/// <summary>Stores incidents in the configuration store and assigns their numbers.</summary>
/// <param name="numberOffset">The start of this seed's range of incident numbers. See <see cref="GetNumberOffset"/>.</param>
internal sealed class IncidentStore(ConfigStore store, int numberOffset)
{
    private const string MetaKind = "meta";
    private const string FeedName = "incident-feed";
    private const int RangeSize = 100_000;
    private const int RangeCount = 9_999;

    private volatile State? _state;

    /// <summary>Gets the incidents without accessing the database. The same instance is returned until an incident changes.</summary>
    public IncidentsDocument Current => GetState(store.Current).Document;

    /// <summary>Gets the parse errors for entries that were skipped.</summary>
    public ImmutableArray<string> Errors => GetState(store.Current).Errors;

    public IEnumerable<CanceledWindow> CanceledWindows => CanceledWindow.ReadAll(store.Current);

    private string CounterName => $"incident-number@{numberOffset}";

    /// <summary>
    /// Returns the start of this seed's incident number range. Standby seeds create incidents without a shared lock, even during a network
    /// partition, so each joined seed uses a range derived from its name. The first seed and seeds that share a database start at 1.
    /// </summary>
    public static int GetNumberOffset(LocalSettings local, MonitorSettings settings) =>
        local.IsJoined && !SeedStorageOptions.FromSettings(settings).IsShared
            ? RangeSize * (1
                + (int)(BitConverter.ToUInt32(SHA256.HashData(Encoding.UTF8.GetBytes(settings.GetString("monitor.name")))) % RangeCount))
            : 0;

    /// <summary>Applies a change to the latest incidents atomically. Blocks the calling thread.</summary>
    /// <exception cref="UserError">The change is invalid, or the database cannot be written.</exception>
    public Incident Update(string author, Func<IncidentsDocument, (IncidentsDocument Document, Incident Changed)> update)
    {
        Incident? changed = null;
        store.Update(author, snapshot =>
        {
            var before = Read(snapshot);
            (var after, changed) = update(before);
            return GetChanges(before, after);
        });
        return changed!;
    }

    /// <summary>Assigns the feed ID unless one is already set. Blocks the calling thread.</summary>
    public void EnsureFeedId()
    {
        if (Current.Feed is null)
        {
            store.Update("seed", snapshot =>
            {
                var before = Read(snapshot);
                return GetChanges(before, before.EnsureFeedId(RandomNumberGenerator.GetHexString(32, lowercase: true)));
            });
        }
    }

    /// <summary>
    /// Imports incidents from a legacy file, unless it was already imported. Each incident keeps its number if the number is unused and
    /// within this seed's range.
    /// </summary>
    /// <param name="marker">The name of the entry that records the import.</param>
    /// <returns>The incidents whose number changed.</returns>
    public IReadOnlyList<(int OldId, int NewId)> Import(IncidentsDocument file, string marker)
    {
        var renumbered = new List<(int, int)>();
        if (store.Current.Find(MetaKind, marker) is null)
        {
            store.Update("import", snapshot => snapshot.Find(MetaKind, marker) is null ? GetImportChanges(snapshot) : []);
        }

        return renumbered;

        IEnumerable<ConfigChange> GetImportChanges(ConfigSnapshot snapshot)
        {
            var before = Read(snapshot);
            var last = Math.Max(before.Last, numberOffset + file.Incidents.Select(i => i.Id).Append(file.Last).Max());
            var feedIds = before.Incidents.Select(i => i.FeedEntryId).ToHashSet();
            var imported = new Dictionary<int, Incident>();
            foreach (var incident in file.Incidents.Select(
                i => i with { FeedEntryId = (file.Feed ?? FeedIdentity.Unassigned).GetEntryId(i) })
                .Where(i => !feedIds.Contains(i.FeedEntryId)))
            {
                var id = numberOffset + incident.Id;
                if (imported.ContainsKey(id)
                    || snapshot.FindEntryOrTombstone(IncidentSerializer.Kind, IncidentSerializer.GetName(id)) is not null)
                {
                    id = ++last;
                }

                imported.Add(id, incident with { Id = id });
                if (id != incident.Id)
                {
                    renumbered.Add((incident.Id, id));
                }
            }

            // The feed ID of a standby seed must not replace that of the first seed.
            var feed = before.Feed ?? (numberOffset == 0 ? file.Feed : null);
            var after = before with { Last = last, Feed = feed, Incidents = [.. before.Incidents, .. imported.Values] };
            return GetChanges(before, after).Append(new ConfigChange(MetaKind, marker, $"incidents = {imported.Count}"));
        }
    }

    private static ConfigBlock? FindMeta(ConfigSnapshot snapshot, string name) =>
        snapshot.Find(MetaKind, name) is { } entry ? new ConfigBlock(entry.ParseBody(), name) : null;

    private IncidentsDocument Read(ConfigSnapshot snapshot)
    {
        var last = snapshot.GetAll(IncidentSerializer.Kind).Keys
            .Select(name => int.TryParse(name, CultureInfo.InvariantCulture, out var id) ? id : 0)
            .Where(id => id > numberOffset && id < numberOffset + RangeSize)
            .Append(FindMeta(snapshot, CounterName)?.GetInt32("last", 0, 0) ?? numberOffset)
            .Max();
        return GetState(snapshot).Document with { Last = last };
    }

    private IEnumerable<ConfigChange> GetChanges(IncidentsDocument before, IncidentsDocument after)
    {
        foreach (var id in before.Incidents.Select(i => i.Id).Except(after.Incidents.Select(i => i.Id)))
        {
            yield return new ConfigChange(IncidentSerializer.Kind, IncidentSerializer.GetName(id), null);
        }

        foreach (var incident in after.Incidents.Except(before.Incidents))
        {
            yield return IncidentSerializer.ToChange(incident);
        }

        // Persist the counter so that the numbers of deleted incidents are not reused.
        if (after.Last != before.Last)
        {
            yield return new ConfigChange(MetaKind, CounterName, $"last = {after.Last}");
        }

        if (after.Feed is { } feed && feed != before.Feed)
        {
            var body = HoconBuilder.CreateObject(
                ("id", HoconBuilder.CreateString(feed.Id)), ("after", HoconBuilder.CreateNumber(feed.After)));
            yield return new ConfigChange(MetaKind, FeedName, body.ToHocon());
        }
    }

    private State GetState(ConfigSnapshot snapshot)
    {
        var entries = snapshot.GetAll(IncidentSerializer.Kind);
        var feedEntry = snapshot.Find(MetaKind, FeedName);
        if (_state is { } cached && ReferenceEquals(cached.Entries, entries) && cached.FeedEntry == feedEntry)
        {
            return cached;
        }

        var incidents = new List<Incident>();
        var errors = new List<string>();
        foreach (var entry in entries.Values)
        {
            try
            {
                incidents.Add(
                    IncidentSerializer.Parse(entry.Name, entry.ParseBody(), DateTimeOffset.FromUnixTimeMilliseconds(entry.UpdatedMs)));
            }
            catch (HoconException e)
            {
                errors.Add($"ignoring invalid incident {entry.Name}: {e.Message}");
            }
        }

        var document = new IncidentsDocument(0, [.. incidents.OrderBy(i => i.Updates.FirstOrDefault()?.Time ?? i.From).ThenBy(i => i.Id)])
        {
            Feed = FindMeta(snapshot, FeedName) is { } feed ? new FeedIdentity(feed.GetString("id"), feed.GetInt32("after", 0, 0)) : null,
        };
        return _state = new State(entries, feedEntry, document, [.. errors]);
    }

    private sealed record State(object Entries, ConfigEntry? FeedEntry, IncidentsDocument Document, ImmutableArray<string> Errors);
}
