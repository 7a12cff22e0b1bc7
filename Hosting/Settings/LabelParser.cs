using System.Diagnostics.CodeAnalysis;
using System.Text.RegularExpressions;

namespace ClusterMonitor.Hosting.Settings;

/// <summary>Parses and validates node labels and metric attributes in <c>key=value</c> format.</summary>
public static partial class LabelParser
{
    public const string ExpectedFormat =
        "KEY=VALUE, where KEY contains only letters, digits, '.', '-', '_' or '/' and VALUE has at most 255 printable characters";

    private const int MaxLabels = 64;
    private const int MaxKeyLength = 128;
    private const int MaxValueLength = 255;

    /// <summary>
    /// Validates a node's labels with the same rules as the seed, so that invalid labels are detected at agent startup. Returns an error
    /// message, or null if the labels are valid.
    /// </summary>
    public static string? Validate(IReadOnlyCollection<KeyValuePair<string, string>> labels)
    {
        if (labels.Count > MaxLabels)
        {
            return $"too many labels: {labels.Count} (maximum {MaxLabels})";
        }

        foreach (var (key, value) in labels)
        {
            if (key.Length is 0 or > MaxKeyLength || key.Any(char.IsControl) || key != key.Trim())
            {
                return $"invalid label key \"{ControlCharEscaper.Escape(key[..Math.Min(key.Length, MaxKeyLength)])}\": must be 1 to "
                    + $"{MaxKeyLength} characters long, with no control characters or surrounding whitespace";
            }

            if (value.Length > MaxValueLength)
            {
                return $"value of label {key} is too long: {value.Length} characters (maximum {MaxValueLength})";
            }
        }

        return null;
    }

    /// <summary>Parses <c>key=value</c>. The value may contain additional equal signs.</summary>
    public static bool TryParse(string text, out KeyValuePair<string, string> label, [NotNullWhen(false)] out string? error)
    {
        var parts = text.Split('=', 2);
        label = parts.Length == 2 ? new(parts[0], parts[1]) : default;
        error = parts.Length == 2 && KeyRegex().IsMatch(parts[0]) && parts[1].Length <= MaxValueLength
            && ControlCharEscaper.Escape(parts[1]) == parts[1]
            ? null
            : $"must be {ExpectedFormat}";
        return error is null;
    }

    [GeneratedRegex(@"\A[A-Za-z0-9][A-Za-z0-9._/-]{0,62}\z", RegexOptions.CultureInvariant)]
    private static partial Regex KeyRegex();
}
