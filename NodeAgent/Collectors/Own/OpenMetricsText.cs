using System.Text.RegularExpressions;
using System.Text.Unicode;
using Hocon;

namespace ClusterMonitor.NodeAgent.Collectors.Own;

/// <summary>
/// Reads metrics as text, a line each: <c>backup_size_bytes{db="shop"} 1.5e9</c>. That is the format of OpenMetrics and of Prometheus
/// before it, with what people write by hand: without types, with Windows' line ends. A bad line harms no other.
/// </summary>
internal static partial class OpenMetricsText
{
    /// <summary>The most bytes of one source.</summary>
    public const int MostBytes = 1 << 20;

    /// <summary>The error of a source with more than <see cref="MostBytes"/>.</summary>
    public const string TooLarge = "it has more than 1 MiB";

    // A seed refuses a schema with more or longer ones.
    private const int MostLabels = 16;
    private const int LongestText = 200;

    private const string Blanks = " \t";

    // Endings of names, as Prometheus recommends them, and their units as OpenTelemetry has them.
    private static readonly (string Ending, string Word, string Unit)[] Units =
    [
        ("_timestamp_seconds", "", ""), ("_seconds", "seconds", "s"), ("_bytes", "bytes", "By"), ("_ratio", "ratio", "1"),
        ("_celsius", "celsius", "Cel"), ("_volts", "volts", "V"), ("_amperes", "amperes", "A"), ("_joules", "joules", "J"),
        ("_watts", "watts", "W"), ("_meters", "meters", "m"), ("_grams", "grams", "g"),
    ];

    /// <summary>Parses up to <see cref="SeriesBudget.Max"/> series, and counts the rest.</summary>
    /// <param name="source">Its name, for people.</param>
    /// <param name="text">UTF-8, or the encoding of its byte-order mark.</param>
    /// <param name="quotesText">Whether an error may contain parts of the text.</param>
    public static CustomMetricSource Read(string source, ReadOnlySpan<byte> text, ReadingTime readAt = default, bool quotesText = true)
    {
        if (text.Length > MostBytes)
        {
            return new CustomMetricSource(source, [], TooLarge);
        }

        text = ToUtf8(text);
        var values = ImmutableArray.CreateBuilder<CustomMetricValue>();
        var taken = new HashSet<MetricDescriptor>(SeriesIdentity.Comparer);
        var families = new Dictionary<string, Family>(StringComparer.Ordinal);
        var number = 0;
        var faults = 0;
        var first = "";
        var dropped = 0;
        var size = default(SeriesSize);
        while (!text.IsEmpty)
        {
            number++;
            var raw = NextLine(ref text);
            var line = Encoding.UTF8.GetString(raw).Trim();
            if (line is "# EOF")
            {
                break;
            }

            if (line is "" or ['#', ..])
            {
                ReadComment(line, families);
                continue;
            }

            // A label in another encoding is damaged, but its value is still good.
            var invalid = ReadSample(line, families, out var value);
            var problem = invalid is null ? Add(value) : quotesText ? invalid : "it is not like name{label=\"value\"} 1";
            problem = !Utf8.IsValid(raw) ? "it is not valid UTF-8; change the encoding"
                : problem is not null && raw.Contains((byte)0) ? "it contains null bytes; UTF-16 needs a byte-order mark"
                : problem;
            if (problem is not null)
            {
                first = faults++ == 0 ? string.Create(CultureInfo.InvariantCulture, $"line {number}: {problem}") : first;
            }
        }

        var fault = faults switch
        {
            0 => null,
            1 => first,
            _ => string.Create(CultureInfo.InvariantCulture, $"{faults} bad lines, the first is {first}"),
        };
        return new CustomMetricSource(source, values.ToImmutable(), fault) { Dropped = dropped };

        string? Add(CustomMetricValue value)
        {
            var grown = size + SeriesSize.Of(value.Metric);
            if (!grown.FitsIn(SeriesBudget.Max))
            {
                dropped++;
                return null;
            }

            if (!taken.Add(value.Metric))
            {
                return "the same name and labels are above";
            }

            size = grown;
            values.Add(value with { ReadAt = readAt });
            return null;
        }
    }

    private static ReadOnlySpan<byte> ToUtf8(ReadOnlySpan<byte> text)
    {
        var encoding = TextFile.EncodingOf(text);
        text = encoding is UTF8Encoding ? text : Encoding.UTF8.GetBytes(encoding.GetString(text));
        return text.StartsWith(Encoding.UTF8.Preamble) ? text[Encoding.UTF8.Preamble.Length..] : text;
    }

    private static ReadOnlySpan<byte> NextLine(ref ReadOnlySpan<byte> text)
    {
        var end = text.IndexOfAny("\r\n"u8);
        var line = end < 0 ? text : text[..end];
        text = end < 0 ? [] : text[(text[end..].StartsWith("\r\n"u8) ? end + 2 : end + 1)..];
        return line;
    }

    // "# TYPE name counter", "# UNIT name seconds"; HELP and all else are for people.
    private static void ReadComment(string line, Dictionary<string, Family> families)
    {
        var match = Metadata().Match(line);
        var rest = line.AsSpan(match.Length);
        if (!match.Success || ReadName(ref rest, isMetric: true) is not { } name || FirstWord(rest) is not { Length: > 0 } word)
        {
            return;
        }

        var family = families.GetValueOrDefault(name) ?? new Family();
        families[name] = match.Groups["keyword"].Value == "TYPE"
            ? family with { Type = word }
            : family with { Unit = Array.Find(Units, u => u.Word == word).Unit ?? $"{{{Clean(word)}}}" };
    }

    // "name{label="value"} number time" or "{"name",label="value"} number time". Blanks and tabs may stand between all tokens. Exemplars
    // and the timestamp are ignored.
    private static string? ReadSample(string line, Dictionary<string, Family> families, out CustomMetricValue value)
    {
        value = default;
        var rest = line.AsSpan();
        var name = line[0] == '"' ? null : ReadName(ref rest, isMetric: true);
        var labels = new List<(string, string)>();
        if (Skip(ref rest, '{'))
        {
            if (ReadLabels(ref rest, ref name, labels) is { } wrong)
            {
                return wrong;
            }
        }
        else if (!rest.IsEmpty && !char.IsWhiteSpace(rest[0]))
        {
            name = null;
        }

        if (name is null or { Length: > LongestText })
        {
            return name is null
                ? $"\"{Start(line)}\" doesn't start with a name of letters, digits and _"
                : $"a name has at most {LongestText} characters";
        }

        var word = FirstWord(rest);
        if (ParseNumber(word) is not { } number)
        {
            var remedy = word.Contains(',', StringComparison.Ordinal) ? "; write a point for the comma" : "";
            return word.Length == 0 ? $"{name} has no value" : $"\"{Start(word)}\" is no number{remedy}";
        }

        value = new CustomMetricValue(Describe(name, labels, families), number);
        return null;
    }

    private static string? ReadLabels(ref ReadOnlySpan<char> rest, ref string? name, List<(string Key, string Value)> labels)
    {
        while (true)
        {
            rest = rest.TrimStart(Blanks + ",");
            if (Skip(ref rest, '}'))
            {
                return null;
            }

            var start = rest;
            var key = ReadName(ref rest, isMetric: false);
            if (key is not null && name is null && start[0] == '"' && IsAtEndOfLabel(rest))
            {
                rest = start;
                name = ReadName(ref rest, isMetric: true);
                continue;
            }

            if (key is null || !Skip(ref rest, '=') || ReadQuoted(ref rest) is not { } text || !IsAtEndOfLabel(rest))
            {
                return $"its labels are not like {{name=\"value\"}} from \"{Start(start.ToString())}\" on";
            }

            if (key.Length > LongestText || text.Length > LongestText)
            {
                return $"a label has at most {LongestText} characters: {Start(key)}";
            }

            if (labels.Exists(l => l.Key == key))
            {
                return $"the label {Start(key)} is there twice";
            }

            // An empty label is none.
            if (text.Length > 0)
            {
                labels.Add((key, Clean(text)));
            }

            if (labels.Count > MostLabels)
            {
                return $"a metric has at most {MostLabels} labels";
            }
        }
    }

    /// <summary>
    /// Reads a plain or quoted name. In a quoted name, characters that a plain name can't have become underscores. This keeps names with
    /// dots reserved for the built-in metrics.
    /// </summary>
    private static string? ReadName(ref ReadOnlySpan<char> rest, bool isMetric)
    {
        if (rest is ['"', ..])
        {
            var quoted = ReadQuoted(ref rest);
            return string.IsNullOrEmpty(quoted) ? null : new string([.. quoted.Select((c, i) => IsPlain(c, i) ? c : '_')]);
        }

        var length = 0;
        while (length < rest.Length && IsPlain(rest[length], length))
        {
            length++;
        }

        var name = rest[..length];
        rest = rest[length..];
        return name.IsEmpty ? null : name.ToString();

        bool IsPlain(char c, int index) =>
            char.IsAsciiLetter(c) || c == '_' || (c == ':' && isMetric) || (index > 0 && char.IsAsciiDigit(c));
    }

    private static string? ReadQuoted(ref ReadOnlySpan<char> rest)
    {
        if (!Skip(ref rest, '"'))
        {
            return null;
        }

        for (var end = 0; end < rest.Length; end += rest[end] == '\\' ? 2 : 1)
        {
            if (rest[end] == '"')
            {
                var text = Unescape(rest[..end].ToString());
                rest = rest[(end + 1)..];
                return text;
            }
        }

        return null;
    }

    private static bool Skip(ref ReadOnlySpan<char> rest, char token)
    {
        var next = rest.TrimStart(Blanks);
        var found = next.StartsWith(token);
        rest = found ? next[1..] : rest;
        return found;
    }

    private static bool IsAtEndOfLabel(ReadOnlySpan<char> rest) => rest.TrimStart(Blanks) is [',' or '}', ..];

    private static string FirstWord(ReadOnlySpan<char> text)
    {
        text = text.TrimStart();
        return (text.IndexOfAny(Blanks) is >= 0 and var end ? text[..end] : text).ToString();
    }

    /// <summary>A number as Prometheus writes it, 1.5e9, +Inf or NaN. Infinity has no value here.</summary>
    private static double? ParseNumber(string text) => text.ToUpperInvariant() switch
    {
        "NAN" or "INF" or "+INF" or "-INF" => double.NaN,
        _ when double.TryParse(text, NumberStyles.Float, CultureInfo.InvariantCulture, out var number) && double.IsFinite(number) => number,
        _ => null,
    };

    private static MetricDescriptor Describe(string name, List<(string, string)> labels, Dictionary<string, Family> families)
    {
        // A counter's samples are called NAME_total, those of a histogram NAME_bucket, NAME_count and NAME_sum.
        var ending = name.LastIndexOf('_') is > 0 and var last ? name[last..] : "";
        var stem = name[..^ending.Length];
        var family = families.GetValueOrDefault(name) ?? families.GetValueOrDefault(stem) ?? new Family();
        var isCounter = family.Type switch
        {
            "counter" => ending != "_created",
            "histogram" or "summary" => ending is "_bucket" or "_count" or "_sum",
            null => ending == "_total",
            _ => false,
        };
        var measured = ending is "_total" or "_sum" ? stem : name;
        var unit = family.Unit ?? Array.Find(Units, u => measured.EndsWith(u.Ending, StringComparison.Ordinal)).Unit ?? "";
        return MetricDescriptor.Of(
            name, ending is "_bucket" or "_count" ? "" : unit, isCounter ? MetricKind.Counter : MetricKind.Gauge, 0, [.. labels]);
    }

    private static string Unescape(string text) => !text.Contains('\\', StringComparison.Ordinal)
        ? text
        : Escape().Replace(text, e => e.Value[1] switch { 'n' => "\n", '\\' or '"' => e.Value[1..], _ => e.Value });

    private static string Clean(string text) => SafeName.Of(text);

    private static string Start(string text)
    {
        text = Credentials.Redact(text);
        return Clean(text.Length > 40 ? text[..40] + "…" : text);
    }

    [GeneratedRegex(@"\A#[ \t]*(?<keyword>TYPE|UNIT)[ \t]+", RegexOptions.CultureInvariant)]
    private static partial Regex Metadata();

    [GeneratedRegex(@"\\.", RegexOptions.CultureInvariant)]
    private static partial Regex Escape();

    private sealed record Family(string? Type = null, string? Unit = null);
}
