using ClusterMonitor.Client.Configuration;
using Hocon;

namespace ClusterMonitor.Client.Fleet;

/// <summary>Unvalidated user input for a recurring maintenance window.</summary>
internal sealed record MaintenanceDraft(string Nodes, string Days, string StartTime, string Duration, string Zone, string Reason)
{
    /// <summary>An example of the single-line syntax that follows the node patterns.</summary>
    public const string Example = "every first sunday 02:00 2h new kernels";

    public static readonly TimeSpan MaxDuration = TimeSpan.FromDays(31);

    /// <summary>Gets the text shown on the status page. If empty, the window is not shown there.</summary>
    public string Announcement { get; init; } = "";

    /// <summary>Gets the status pages that show the announcement, or null to let the seed assign or keep them.</summary>
    public IReadOnlyList<string>? Pages { get; init; }

    /// <summary>Gets the name patterns and label terms in <see cref="Nodes"/>.</summary>
    public IReadOnlyList<string> NodeTerms { get => field ?? Split(Nodes, ' ', ','); init; }

    /// <summary>Parses the syntax shown in <see cref="Example"/>. Returns null if the start time or the duration is missing.</summary>
    /// <param name="text">The text after <c>every</c>.</param>
    public static MaintenanceDraft? Parse(string nodes, string text, string zone)
    {
        var parts = text.Split(' ', StringSplitOptions.RemoveEmptyEntries);
        var timeIndex = Array.FindIndex(parts, p => TryParseTime(p, out _));
        return timeIndex < 0 || timeIndex + 1 >= parts.Length
            ? null
            : new MaintenanceDraft(
                nodes,
                string.Join(' ', parts[..timeIndex]),
                parts[timeIndex],
                parts[timeIndex + 1],
                zone,
                string.Join(' ', parts[(timeIndex + 2)..]));
    }

    /// <summary>Creates the command to send to the seed. The seed validates the days and the remaining fields.</summary>
    /// <param name="name">The name of the config block, or an empty string to derive a name from the nodes and days.</param>
    /// <param name="error">The validation error, or null on success.</param>
    public SaveMaintenance? ToCommand(string name, string user, out string? error)
    {
        error = !TryParseTime(StartTime, out var from) ? $"invalid time \"{StartTime}\"; expected HH:mm, such as 02:00"
            : HoconUnits.GetMissingUnitError(Duration) is { } unitError ? $"duration \"{Duration}\" {unitError}"
            : !HoconUnits.TryDuration(Duration, out var duration) || duration <= TimeSpan.Zero || duration > MaxDuration
                ? $"invalid duration \"{Duration}\"; expected a positive duration of at most {MaxDuration.Days} days, such as 2h or 3d"
            : duration < TimeSpan.FromMinutes(1) ? $"duration \"{Duration}\" must be at least 1 minute"
            : null;
        if (error is not null)
        {
            return null;
        }

        HoconUnits.TryDuration(Duration, out duration);

        // `to` keeps the end time when the clocks change, but is limited to one day.
        var end = duration > TimeSpan.FromDays(1) ? ("for", Duration) : ("to", FormatTime(from.Add(duration)));
        (string Key, string Value)[] fields =
        [
            ("from", FormatTime(from)), end, ("zone", Zone), ("reason", FreeTextTruncator.Truncate(Reason)),
            ("public", FreeTextTruncator.Truncate(Announcement)),
        ];
        var origin = new HoconOrigin("", 0, 0);
        var terms = NodeTerms.ToLookup(term => term.Contains('=', StringComparison.Ordinal));
        List<KeyValuePair<string, HoconValue>> selector = [new("name", CreateArray(terms[false]))];
        if (terms.Contains(true))
        {
            var labels = terms[true]
                .Select(term => term.Split('=', 2))
                .GroupBy(parts => parts[0], parts => parts[1], StringComparer.Ordinal)
                .Select(label => new KeyValuePair<string, HoconValue>(label.Key, CreateArray(label)));
            selector.Add(new("labels", new HoconObject([.. labels], origin)));
        }

        var block = new HoconObject(
            [
                new("nodes", new HoconObject([.. selector], origin)),
                .. Days is "" or "day" ? [] : new KeyValuePair<string, HoconValue>[] { new("days", CreateArray(Split(Days, ','))) },
                .. fields
                    .Where(f => f.Value.Length > 0)
                    .Select(f => new KeyValuePair<string, HoconValue>(f.Key, new HoconScalar(f.Value, quoted: true, origin))),
            ],
            origin);
        if (Pages is not null)
        {
            block = block.WithValue(["pages"], CreateArray(Pages));
        }

        return new SaveMaintenance
        {
            Name = name.Length > 0 ? name : CreateSlug($"{Nodes} {Days}"),
            Maintenance = block.ToHocon(),
            User = user,
        };

        HoconArray CreateArray(IEnumerable<string> items) =>
            new([.. items.Select(item => new HoconScalar(item, quoted: true, origin))], origin);
    }

    private static string[] Split(string text, params char[] separators) =>
        text.Split(separators, StringSplitOptions.RemoveEmptyEntries | StringSplitOptions.TrimEntries);

    private static string FormatTime(TimeOnly time) => time.ToString("HH:mm", CultureInfo.InvariantCulture);

    private static bool TryParseTime(string text, out TimeOnly time) =>
        TimeOnly.TryParseExact(text, "HH:mm", CultureInfo.InvariantCulture, DateTimeStyles.None, out time);

    /// <summary>Converts text such as <c>web-* first sunday</c> to a name such as <c>web-first-sunday</c>.</summary>
    private static string CreateSlug(string text) =>
        EntryName.FromTitle(text, int.MaxValue, punctuation: "") is { Length: > 0 } name ? name : "all";
}
