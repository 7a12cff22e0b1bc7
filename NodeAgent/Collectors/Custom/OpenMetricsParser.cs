using System.Text.RegularExpressions;
using Hocon;

namespace ClusterMonitor.NodeAgent.Collectors.Custom;

/// <summary>
/// Parses the OpenMetrics and Prometheus text formats, for example <c>backup_size_bytes{db="shop"} 1.5e9</c>. The parser accepts missing
/// type metadata and Windows line endings, and an invalid line does not affect other lines.
/// </summary>
internal static partial class OpenMetricsParser
{
    /// <summary>The maximum size of a single source, in bytes.</summary>
    public const int MaxBytes = 1 << 20;

    /// <summary>The error message for a source that exceeds <see cref="MaxBytes"/>.</summary>
    public const string TooLargeMessage = "input exceeds the maximum size of 1 MiB";

    // The seed rejects schemas that exceed these limits.
    public const int MaxLabels = 16;
    public const int MaxTextLength = 200;

    private const string Whitespace = " \t";

    // Maps the name suffixes recommended by Prometheus to OpenTelemetry units.
    private static readonly (string Suffix, string Name, string Unit)[] UnitSuffixes =
    [
        ("_timestamp_seconds", "", ""), ("_seconds", "seconds", "s"), ("_bytes", "bytes", "By"), ("_ratio", "ratio", "1"),
        ("_celsius", "celsius", "Cel"), ("_volts", "volts", "V"), ("_amperes", "amperes", "A"), ("_joules", "joules", "J"),
        ("_watts", "watts", "W"), ("_meters", "meters", "m"), ("_grams", "grams", "g"),
    ];

    /// <summary>Parses up to <see cref="SeriesBudget.Max"/> series and counts any additional series as dropped.</summary>
    /// <param name="source">The display name of the source.</param>
    /// <param name="text">The input, in UTF-8 unless a byte order mark specifies another encoding.</param>
    /// <param name="includeTextInErrors">Whether error messages can include excerpts of the input.</param>
    public static CustomMetricSource Parse(
        string source, ReadOnlySpan<byte> text, ReadingTime readAt = default, bool includeTextInErrors = true)
    {
        if (text.Length > MaxBytes)
        {
            return new CustomMetricSource(source, [], TooLargeMessage);
        }

        using var reader = TextFile.CreateReader(new MemoryStream(text.ToArray()));
        var values = ImmutableArray.CreateBuilder<CustomMetricValue>();
        var seenSeries = new HashSet<MetricDescriptor>(SeriesIdentityComparer.Instance);
        var families = new Dictionary<string, MetricFamily>(StringComparer.Ordinal);
        var lineNumber = 0;
        var errorCount = 0;
        var firstError = "";
        var droppedCount = 0;
        var size = default(SeriesSize);
        while (reader.ReadLine()?.Trim() is { } line)
        {
            lineNumber++;
            if (line is "# EOF")
            {
                break;
            }

            if (line is "" or ['#', ..])
            {
                ReadComment(line, families);
                continue;
            }

            // Invalid UTF-8 corrupts only the label text, so the sample is still accepted.
            var parseError = ReadSample(line.Replace(TextFile.Unreadable, '\uFFFD'), families, out var value);
            var lineError = parseError is null
                ? AddValue(value)
                : includeTextInErrors ? parseError : "invalid sample; expected name{label=\"value\"} 1";
            if (line.Contains(TextFile.Unreadable, StringComparison.Ordinal))
            {
                lineError = "invalid UTF-8; convert the input to UTF-8";
            }
            else if (lineError is not null && line.Contains('\0', StringComparison.Ordinal))
            {
                lineError = "unexpected null bytes; UTF-16 input requires a byte order mark";
            }

            if (lineError is not null)
            {
                if (errorCount++ == 0)
                {
                    firstError = string.Create(CultureInfo.InvariantCulture, $"line {lineNumber}: {lineError}");
                }
            }
        }

        var error = errorCount switch
        {
            0 => null,
            1 => firstError,
            _ => string.Create(CultureInfo.InvariantCulture, $"{errorCount} invalid lines; first error on {firstError}"),
        };
        return new CustomMetricSource(source, values.ToImmutable(), error)
        {
            DroppedCount = droppedCount,
            TimestampMs = readAt.TimestampMs,
        };

        string? AddValue(CustomMetricValue value)
        {
            var newSize = size + SeriesSize.Measure(value.Metric);
            if (!newSize.FitsIn(SeriesBudget.Max))
            {
                droppedCount++;
                return null;
            }

            if (!seenSeries.Add(value.Metric))
            {
                return "duplicate series with the same name and labels";
            }

            size = newSize;
            values.Add(value with { ReadAt = readAt });
            return null;
        }
    }

    /// <summary>Stores TYPE and UNIT metadata by family name. HELP and other comments are ignored.</summary>
    public static void ReadComment(string line, Dictionary<string, MetricFamily> families)
    {
        var match = MetadataRegex().Match(line);
        var remaining = line.AsSpan(match.Length);
        if (!match.Success || ReadName(ref remaining, isMetric: true) is not { } name
            || GetFirstToken(remaining).ToString() is not { Length: > 0 } token)
        {
            return;
        }

        var family = families.GetValueOrDefault(name) ?? new MetricFamily();
        families[name] = match.Groups["keyword"].Value == "TYPE"
            ? family with { Type = token }
            : family with { Unit = Array.Find(UnitSuffixes, u => u.Name == token).Unit ?? $"{{{Sanitize(token)}}}" };
    }

    /// <summary>
    /// Parses <c>name{label="value"} VALUE</c> or <c>{"name",label="value"} VALUE</c>, with optional whitespace between tokens. Timestamps
    /// and exemplars are ignored.
    /// </summary>
    /// <returns>An error message, or null if the line is valid.</returns>
    public static string? ReadSample(string line, Dictionary<string, MetricFamily> families, out CustomMetricValue value)
    {
        value = default;
        var remaining = line.AsSpan();
        var name = line[0] == '"' ? null : ReadName(ref remaining, isMetric: true);
        var labels = new List<(string, string)>();
        if (TryConsume(ref remaining, '{'))
        {
            if (ReadLabels(ref remaining, ref name, labels) is { } labelError)
            {
                return labelError;
            }
        }
        else if (!remaining.IsEmpty && !char.IsWhiteSpace(remaining[0]))
        {
            name = null;
        }

        if (name is null or { Length: > MaxTextLength })
        {
            return name is null
                ? $"invalid metric name in \"{GetExcerpt(line)}\"; expected letters, digits and underscores"
                : $"metric name exceeds {MaxTextLength} characters";
        }

        var token = GetFirstToken(remaining).ToString();
        if (ParseNumber(token) is not { } number)
        {
            var hint = token.Contains(',', StringComparison.Ordinal) ? "; use a period as the decimal separator" : "";
            return token.Length == 0 ? $"missing value for {name}" : $"invalid number \"{GetExcerpt(token)}\"{hint}";
        }

        var metric = CreateDescriptor(name, labels, families);
        value = new CustomMetricValue(metric, metric.Kind == MetricKind.Gauge ? ParseInfinity(token) ?? number : number);
        return null;
    }

    private static string? ReadLabels(ref ReadOnlySpan<char> remaining, ref string? name, List<(string Key, string Value)> labels)
    {
        while (true)
        {
            remaining = remaining.TrimStart(Whitespace + ",");
            if (TryConsume(ref remaining, '}'))
            {
                return null;
            }

            var start = remaining;
            var key = ReadName(ref remaining, isMetric: false);
            if (key is not null && name is null && start[0] == '"' && IsAtEndOfLabel(remaining))
            {
                remaining = start;
                name = ReadName(ref remaining, isMetric: true);
                continue;
            }

            if (key is null || !TryConsume(ref remaining, '=') || ReadQuoted(ref remaining) is not { } text || !IsAtEndOfLabel(remaining))
            {
                return $"invalid label syntax at \"{GetExcerpt(start.ToString())}\"; expected {{name=\"value\"}}";
            }

            if (key.Length > MaxTextLength || text.Length > MaxTextLength)
            {
                return $"label name or value exceeds {MaxTextLength} characters: {GetExcerpt(key)}";
            }

            if (labels.Exists(l => l.Key == key))
            {
                return $"duplicate label {GetExcerpt(key)}";
            }

            // A label with an empty value is equivalent to an absent label.
            if (text.Length > 0)
            {
                labels.Add((key, Sanitize(text)));
            }

            if (labels.Count > MaxLabels)
            {
                return $"too many labels; the maximum is {MaxLabels}";
            }
        }
    }

    /// <summary>
    /// Reads a plain or quoted name. Characters that are invalid in a plain name are replaced with underscores, which keeps dotted names
    /// reserved for built-in metrics. Non-ASCII characters become <c>_HEX_</c>, so that names in other scripts remain distinct.
    /// </summary>
    private static string? ReadName(ref ReadOnlySpan<char> remaining, bool isMetric)
    {
        if (remaining is ['"', ..])
        {
            var quoted = ReadQuoted(ref remaining);
            return string.IsNullOrEmpty(quoted) ? null : string.Concat(quoted.EnumerateRunes().Select(
                (c, i) => !c.IsAscii ? $"_{c.Value:x}_" : IsNameChar((char)c.Value, i) ? c.ToString() : "_"));
        }

        var length = 0;
        while (length < remaining.Length && IsNameChar(remaining[length], length))
        {
            length++;
        }

        var name = remaining[..length];
        remaining = remaining[length..];
        return name.IsEmpty ? null : name.ToString();

        bool IsNameChar(char c, int index) =>
            char.IsAsciiLetter(c) || c == '_' || (c == ':' && isMetric) || (index > 0 && char.IsAsciiDigit(c));
    }

    private static string? ReadQuoted(ref ReadOnlySpan<char> remaining)
    {
        if (!TryConsume(ref remaining, '"'))
        {
            return null;
        }

        for (var end = 0; end < remaining.Length; end += remaining[end] == '\\' ? 2 : 1)
        {
            if (remaining[end] == '"')
            {
                var text = Unescape(remaining[..end].ToString());
                remaining = remaining[(end + 1)..];
                return text;
            }
        }

        return null;
    }

    private static bool TryConsume(ref ReadOnlySpan<char> remaining, char expected)
    {
        var next = remaining.TrimStart(Whitespace);
        var found = next.StartsWith(expected);
        if (found)
        {
            remaining = next[1..];
        }

        return found;
    }

    private static bool IsAtEndOfLabel(ReadOnlySpan<char> remaining) => remaining.TrimStart(Whitespace) is [',' or '}', ..];

    public static ReadOnlySpan<char> GetFirstToken(ReadOnlySpan<char> text)
    {
        text = text.TrimStart();
        return text.IndexOfAny(Whitespace) is >= 0 and var end ? text[..end] : text;
    }

    /// <summary>
    /// Parses a Prometheus sample value such as 1.5e9, +Inf or NaN. Infinite values are converted to NaN. Returns null if the text is
    /// invalid.
    /// </summary>
    public static double? ParseNumber(ReadOnlySpan<char> text)
    {
        if (double.TryParse(text, NumberStyles.Float, CultureInfo.InvariantCulture, out var number) && double.IsFinite(number))
        {
            return number;
        }

        return text.Equals("NaN", StringComparison.OrdinalIgnoreCase) || IsInfinity(text is ['-', .. var rest] ? rest : text)
            ? double.NaN
            : null;
    }

    /// <summary>Returns the finite value that is stored for an infinite gauge, or null if the text is not infinite.</summary>
    public static double? ParseInfinity(ReadOnlySpan<char> text)
    {
        if (text is ['-', .. var rest])
        {
            return IsInfinity(rest) ? -ValueScaler.Infinity : null;
        }

        return IsInfinity(text) ? ValueScaler.Infinity : null;
    }

    /// <summary>Determines whether the text is positive infinity.</summary>
    public static bool IsInfinity(ReadOnlySpan<char> text)
    {
        if (text is ['+', .. var rest])
        {
            text = rest;
        }

        return text.Equals("Inf", StringComparison.OrdinalIgnoreCase) || text.Equals("Infinity", StringComparison.OrdinalIgnoreCase);
    }

    public static MetricDescriptor CreateDescriptor(string name, List<(string, string)> labels, Dictionary<string, MetricFamily> families)
    {
        // Only the suffixes that OpenMetrics reserves make a sample part of the family with the base name.
        var suffix = name.LastIndexOf('_') is > 0 and var last ? name[last..] : "";
        var baseName = name[..^suffix.Length];
        var isReserved = suffix is "_total" or "_created" or "_bucket" or "_count" or "_sum" or "_gcount" or "_gsum" or "_info";
        var family = families.GetValueOrDefault(name) ?? (isReserved ? families.GetValueOrDefault(baseName) : null) ?? new MetricFamily();
        var isCounter = family.Type switch
        {
            "counter" => suffix == "_total" || families.ContainsKey(name),
            "histogram" or "summary" => suffix is "_bucket" or "_count" or "_sum",
            null => suffix == "_total",
            _ => false,
        };
        var unitName = suffix is "_total" or "_sum" ? baseName : name;
        var unit = family.Unit ?? Array.Find(UnitSuffixes, u => unitName.EndsWith(u.Suffix, StringComparison.Ordinal)).Unit ?? "";
        return MetricDescriptor.Of(
            name, suffix is "_bucket" or "_count" ? "" : unit, isCounter ? MetricKind.Counter : MetricKind.Gauge, 0, [.. labels]);
    }

    private static string Unescape(string text) => !text.Contains('\\', StringComparison.Ordinal)
        ? text
        : EscapeRegex().Replace(text, e => e.Value[1] switch { 'n' => "\n", '\\' or '"' => e.Value[1..], _ => e.Value });

    private static string Sanitize(string text) => NameSanitizer.Sanitize(text);

    private static string GetExcerpt(string text)
    {
        text = CredentialRedactor.Redact(text);
        return Sanitize(text.Length > 40 ? text[..40] + "…" : text);
    }

    [GeneratedRegex(@"\A#[ \t]*(?<keyword>TYPE|UNIT)[ \t]+", RegexOptions.CultureInvariant)]
    private static partial Regex MetadataRegex();

    [GeneratedRegex(@"\\.", RegexOptions.CultureInvariant)]
    private static partial Regex EscapeRegex();

    public sealed record MetricFamily(string? Type = null, string? Unit = null);
}
