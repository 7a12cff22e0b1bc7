using System.Text.Json;

namespace ClusterMonitor.Seed.Storage.Legacy;

/// <summary>
/// Reads the status page history in <c>DATA/seed/services.json</c>, written by versions that kept only one month of availability history.
/// The file is never modified.
/// </summary>
/// <param name="UntilMs">The end of the legacy history, in Unix milliseconds.</param>
internal sealed record LegacyComponentHistory(long UntilMs, IReadOnlyDictionary<string, ComponentHistory> Components)
{
    public static LegacyComponentHistory Read(string folder)
    {
        var path = Path.Combine(folder, "services.json");
        if (!PathProbe.FileExists(path))
        {
            return new LegacyComponentHistory(0, ImmutableDictionary<string, ComponentHistory>.Empty);
        }

        try
        {
            using var document = JsonDocument.Parse(File.ReadAllBytes(path));
            return new LegacyComponentHistory(
                GetInt64(document.RootElement, "until_ms"),
                document.RootElement.GetProperty("services").EnumerateArray()
                    .ToDictionary(s => s.GetProperty("name").GetString()!, ParseHistory));
        }
        catch (Exception e) when (e is JsonException or KeyNotFoundException or InvalidOperationException or ArgumentException)
        {
            throw new UserError(
                $"{path} is corrupt: {e.Message}; delete the file to rebuild the status page history from the seed's availability history");
        }
    }

    /// <summary>Returns the history of a component with its legacy history prepended.</summary>
    /// <param name="current">The history calculated from the current availability data.</param>
    public ComponentHistory MergeWith(string name, ComponentHistory current)
    {
        if (Components.GetValueOrDefault(name) is not { } legacy)
        {
            return current;
        }

        var merged = new ComponentHistory(legacy) { IsPaused = current.IsPaused };
        var laterPeriods = new List<ComponentPeriod>();
        if (current.SinceMs > UntilMs)
        {
            laterPeriods.Add(new ComponentPeriod { State = ComponentState.Unknown, FromMs = UntilMs, ToMs = current.SinceMs });
        }

        laterPeriods.AddRange(current.Periods
            .Where(s => s.ToMs == 0 || s.ToMs > UntilMs)
            .Select(s => new ComponentPeriod(s) { FromMs = Math.Max(s.FromMs, UntilMs) }));
        if (merged.Periods is [.., { ToMs: 0 } last])
        {
            last.ToMs = UntilMs;
            if (laterPeriods is [{ IsExcluded: false } next, ..] && next.State == last.State && next.FromMs == UntilMs)
            {
                last.ToMs = next.ToMs;
                laterPeriods.RemoveAt(0);
            }
        }

        merged.Periods.Add(laterPeriods);
        return merged;
    }

    private static ComponentHistory ParseHistory(JsonElement component) => new()
    {
        SinceMs = GetInt64(component, "since_ms"),
        Periods =
        {
            component.GetProperty("spells").EnumerateArray().Select(period => new ComponentPeriod
            {
                State = ParseState(period.GetProperty("state").GetString()),
                FromMs = GetInt64(period, "from_ms"),
                ToMs = GetInt64(period, "to_ms"),
            }),
        },
    };

    private static ComponentState ParseState(string? name) => name switch
    {
        "Works" => ComponentState.Operational,
        "Unknown" => ComponentState.Unknown,
        "Maintenance" => ComponentState.Maintenance,
        "Limited" => ComponentState.Degraded,
        "Down" => ComponentState.Down,
        _ => throw new JsonException($"unknown state \"{name}\""),
    };

    private static long GetInt64(JsonElement json, string name) => json.GetProperty(name).GetInt64();
}
