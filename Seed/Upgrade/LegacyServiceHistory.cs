using System.Text.Json;

namespace ClusterMonitor.Seed.Upgrade;

/// <summary>
/// The past of services of the public page as releases stored it whose ledgers went back for a month: <c>DATA/seed/services.json</c>. The
/// file is only read. To be removed 90 days after the last update from them.
/// </summary>
/// <param name="UntilMs">The end of that past, Unix milliseconds.</param>
internal sealed record LegacyServiceHistory(long UntilMs, IReadOnlyDictionary<string, ServicePast> Services)
{
    public static LegacyServiceHistory Read(string folder)
    {
        var path = Path.Combine(folder, "services.json");
        if (!File.Exists(path))
        {
            return new LegacyServiceHistory(0, ImmutableDictionary<string, ServicePast>.Empty);
        }

        try
        {
            using var file = JsonDocument.Parse(File.ReadAllBytes(path));
            return new LegacyServiceHistory(
                Number(file.RootElement, "until_ms"),
                file.RootElement.GetProperty("services").EnumerateArray().ToDictionary(s => s.GetProperty("name").GetString()!, PastOf));
        }
        catch (Exception e) when (e is JsonException or KeyNotFoundException or InvalidOperationException or ArgumentException)
        {
            throw new UserError(
                $"{path} is damaged: {e.Message}; move it away, and the page shows what the seed's ledgers have of the last 90 days");
        }
    }

    /// <summary>The past of a service with that from before the update.</summary>
    /// <param name="known">From the ledgers.</param>
    public ServicePast Before(string name, ServicePast known)
    {
        if (Services.GetValueOrDefault(name) is not { } former)
        {
            return known;
        }

        var past = former.Clone();
        var later = new List<ServiceSpell>();
        if (known.SinceMs > UntilMs)
        {
            later.Add(new ServiceSpell { State = ServiceState.Unknown, FromMs = UntilMs, ToMs = known.SinceMs });
        }

        later.AddRange(known.Spells
            .Where(s => s.ToMs == 0 || s.ToMs > UntilMs)
            .Select(s => new ServiceSpell(s) { FromMs = Math.Max(s.FromMs, UntilMs) }));
        if (past.Spells is [.., { ToMs: 0 } last])
        {
            last.ToMs = UntilMs;
            if (later is [var next, ..] && next.State == last.State && next.FromMs == UntilMs)
            {
                last.ToMs = next.ToMs;
                later.RemoveAt(0);
            }
        }

        past.Spells.Add(later);
        return past;
    }

    private static ServicePast PastOf(JsonElement service) => new()
    {
        SinceMs = Number(service, "since_ms"),
        Spells =
        {
            service.GetProperty("spells").EnumerateArray().Select(spell => new ServiceSpell
            {
                State = Enum.Parse<ServiceState>(spell.GetProperty("state").GetString()!),
                FromMs = Number(spell, "from_ms"),
                ToMs = Number(spell, "to_ms"),
            }),
        },
    };

    private static long Number(JsonElement json, string name) => json.GetProperty(name).GetInt64();
}
