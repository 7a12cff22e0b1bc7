using System.Globalization;
using System.Text;
using Hocon;

namespace ClusterMonitor.Client;

/// <summary>Maintenance that comes back, as people enter it: on which days, from when, for how long.</summary>
internal sealed record MaintenanceDraft(string Nodes, string Days, string At, string For, string Zone, string Why)
{
    /// <summary>How to write it in one line, behind the nodes.</summary>
    public const string Hint = "every first sunday 02:00 2h new kernels";

    /// <summary>The longest recurring window.</summary>
    public static readonly TimeSpan MaxLength = TimeSpan.FromDays(31);

    /// <summary>For the public page; empty: it is not shown there.</summary>
    public string Public { get; init; } = "";

    /// <summary>Of <see cref="Hint"/>; null: a time of the day and a length are missing.</summary>
    /// <param name="words">Behind <c>every</c>.</param>
    public static MaintenanceDraft? Parse(string nodes, string words, string zone)
    {
        var parts = words.Split(' ', StringSplitOptions.RemoveEmptyEntries);
        var at = Array.FindIndex(parts, p => TryClock(p, out _));
        return at < 0 || at + 1 >= parts.Length
            ? null
            : new MaintenanceDraft(
                nodes, string.Join(' ', parts[..at]), parts[at], parts[at + 1], zone, string.Join(' ', parts[(at + 2)..]));
    }

    /// <summary>The command for the seed, which checks the days and the rest.</summary>
    /// <param name="name">Of its block; empty: made of nodes and days.</param>
    /// <param name="problem">Null: it is complete.</param>
    public KeepMaintenance? ToCommand(string name, string who, out string? problem)
    {
        problem = !TryClock(At, out var from) ? $"\"{At}\" is no time of the day such as 02:00"
            : !HoconUnits.TryDuration(For, out var length) || length <= TimeSpan.Zero || length > MaxLength
                ? $"\"{For}\" is no length of up to {MaxLength.Days} days, such as 2h or 3d"
            : length < TimeSpan.FromMinutes(1) ? $"\"{For}\" is shorter than a minute; write a unit, as in 2h"
            : null;
        if (problem is not null)
        {
            return null;
        }

        HoconUnits.TryDuration(For, out length);

        // Seeds of earlier releases know only `to`, which reaches up to a day.
        var end = length > TimeSpan.FromDays(1) ? ("for", For) : ("to", Text(from.Add(length)));
        (string Key, string Value)[] fields =
        [
            ("from", Text(from)), end, ("zone", Zone), ("why", OperatorText.Truncate(Why)), ("public", OperatorText.Truncate(Public)),
        ];
        var here = new HoconOrigin("", 0, 0);
        var terms = Split(Nodes, ' ', ',').ToLookup(term => term.Contains('=', StringComparison.Ordinal));
        List<KeyValuePair<string, HoconValue>> selector = [new("name", List(terms[false]))];
        if (terms.Contains(true))
        {
            // Seeds of earlier releases do not accept LABEL=PATTERN in `nodes`.
            var labels = terms[true]
                .Select(term => term.Split('=', 2))
                .GroupBy(parts => parts[0], parts => parts[1], StringComparer.Ordinal)
                .Select(label => new KeyValuePair<string, HoconValue>(label.Key, List(label)));
            selector.Add(new("labels", new HoconObject([.. labels], here)));
        }

        var block = new HoconObject(
            [
                new("nodes", new HoconObject([.. selector], here)),
                .. Days is "" or "day" ? [] : new KeyValuePair<string, HoconValue>[] { new("days", List(Split(Days, ','))) },
                .. fields
                    .Where(f => f.Value.Length > 0)
                    .Select(f => new KeyValuePair<string, HoconValue>(f.Key, new HoconScalar(f.Value, quoted: true, here))),
            ],
            here);
        return new KeepMaintenance { Name = name.Length > 0 ? name : NameOf($"{Nodes} {Days}"), Maintenance = block.ToHocon(), Who = who };

        HoconArray List(IEnumerable<string> items) => new([.. items.Select(item => new HoconScalar(item, quoted: true, here))], here);
    }

    private static string[] Split(string text, params char[] separators) =>
        text.Split(separators, StringSplitOptions.RemoveEmptyEntries | StringSplitOptions.TrimEntries);

    private static string Text(TimeOnly time) => time.ToString("HH:mm", CultureInfo.InvariantCulture);

    private static bool TryClock(string text, out TimeOnly time) =>
        TimeOnly.TryParseExact(text, "HH:mm", CultureInfo.InvariantCulture, DateTimeStyles.None, out time);

    /// <summary><c>web-first-sunday</c> for <c>web-* first sunday</c>.</summary>
    private static string NameOf(string text)
    {
        var name = new StringBuilder();
        foreach (var letter in text.ToLowerInvariant())
        {
            if (char.IsAsciiLetterOrDigit(letter))
            {
                name.Append(letter);
            }
            else if (name.Length > 0 && name[^1] != '-')
            {
                name.Append('-');
            }
        }

        return name.ToString().Trim('-') is { Length: > 0 } made ? made : "all";
    }
}
