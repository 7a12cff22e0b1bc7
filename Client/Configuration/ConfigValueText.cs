using Hocon;

namespace ClusterMonitor.Client.Configuration;

/// <summary>Converts between configuration values and the single-line text of a form field.</summary>
internal static class ConfigValueText
{
    public static HoconObject ParseBody(string json) => json.Length == 0 ? HoconObject.Empty : HoconReader.Read(json, "entry");

    /// <summary>Returns the effective settings, including those inherited from the built-in entry.</summary>
    public static HoconObject GetEffectiveBody(ConfigItem item)
    {
        var body = ParseBody(item.Body);

        // Omit the built-in "clear" value if the threshold is overridden, because the seed adjusts the recovery threshold to match.
        var hasThreshold = body.TryGet("above", out _) || body.TryGet("below", out _);
        return body.Over(new HoconObject([.. ParseBody(item.DefaultBody).Fields.Where(f => !hasThreshold || f.Key != "clear")], default));
    }

    /// <summary>Formats a scalar as plain text, and a list or object as inline HOCON.</summary>
    public static string Format(HoconValue? value) => value switch
    {
        null or HoconScalar { IsNull: true } => "",
        HoconScalar scalar => scalar.Text.Any(char.IsControl) ? scalar.ToHocon()[1..^1] : scalar.Text,
        _ => FormatInline(value),
    };

    /// <summary>Parses text in brackets or braces as HOCON. Any other text is treated as a literal string.</summary>
    /// <exception cref="HoconException">The list or object is malformed.</exception>
    public static HoconValue Parse(string key, string text)
    {
        // Templates ("{node} is down"), targets ("[::1]:80"), log patterns ("[error]") and passwords can also start with { or [.
        var isLiteral = text is not ['[' or '{', ..] || key is "text" or "clear-text" or "log" or "query"
            || key is "not-text" or "regex" or "not-regex" or "expect"
            || CheckCatalog.Find(key) is not null || IsSecretText(key);
        return isLiteral ? new HoconScalar(text, quoted: true, default) : HoconReader.Read($"value = {text}", key).Fields[0].Value;
    }

    /// <summary>Returns whether a key of a check holds a password or a similar secret, which is always a literal string.</summary>
    public static bool IsSecretText(string key) =>
        CheckCatalog.Types.SelectMany(type => type.Settings)
            .Any(f => f is { IsSecret: true, Type: FieldType.Text or FieldType.Multiline } && f.Key == key);

    private static string FormatInline(HoconValue value) => value switch
    {
        HoconArray list => $"[{string.Join(", ", list.Items.Select(FormatInline))}]",
        HoconObject block => $"{{ {string.Join(", ", block.Fields.Select(f => $"{FormatString(f.Key)} = {FormatInline(f.Value)}"))} }}",
        HoconScalar scalar => scalar.IsNull ? "null" : FormatString(scalar.Text),
    };

    private static string FormatString(string text) =>
        text is not ("" or "null" or "include") && text.All(c => char.IsAsciiLetterOrDigit(c) || c is '-' or '_' or '%')
            ? text
            : new HoconScalar(text, quoted: true, default).ToHocon();
}
