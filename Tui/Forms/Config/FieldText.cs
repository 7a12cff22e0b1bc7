using System.Text.RegularExpressions;
using Hocon;

namespace ClusterMonitor.Tui.Forms.Config;

/// <summary>Converts between the value of a catalog field and the text that the user edits.</summary>
internal static partial class FieldText
{
    private const string PartialSecretError = $"replace all of {ConfigFields.SecretPlaceholder} with the new value";

    public static HoconScalar Null { get; } = new("null", quoted: false, default);

    public static HoconScalar Quote(string text) => new(text, quoted: true, default);

    /// <summary>Replaces the spaces in a name with hyphens.</summary>
    public static string ToEntryName(string text) => string.Join('-', text.Split(default(char[]), StringSplitOptions.RemoveEmptyEntries));

    /// <summary>Returns false if the text of the field could not represent the value without loss.</summary>
    public static bool CanEdit(ReceiverFieldInfo info, HoconValue? value) => info.Type != "block"
        && !(info.Type == "map" && value is HoconObject map && map.Fields.Any(field => field.Value is HoconObject));

    public static string Format(ReceiverFieldInfo info, HoconValue? value) => value switch
    {
        null or HoconScalar { IsNull: true } => "",
        HoconScalar flag when info.Type == "boolean" =>
            HoconUnits.TryBoolean(flag.Text, out var isOn) && isOn ? FormField.On : FormField.Off,

        // A field has one line. Comments are removed from a query, because they would extend to its end.
        HoconScalar query when info.Key == "query" =>
            LineBreakRegex().Replace(query.Text, match => match.Groups["string"].Success ? match.Value : " ").Trim(),
        _ when info.Type == "comparisons" => string.Join(
            ", ", (value is HoconArray list ? list.Items : [value]).Select(item => QuotedText.Quote(FormatComparison(item), CommaRegex()))),
        HoconScalar scalar when info.Type is not ("list" or "selector" or "locations") => QuotedText.Quote(scalar.Text),
        HoconObject selector when info.Type == "selector" => JoinTerms(selector.Fields.SelectMany(
            field => field.Key is "name" or "labels" ? GetTerms(field.Value) : GetTerms(field.Value).Select(t => $"{field.Key}={t}"))),
        _ when info.Type == "list" => string.Join(", ", GetTerms(value).Select(item => QuotedText.Quote(item, CommaRegex()))),
        _ when info.Type == "map" => QuotedText.JoinTerms(GetTerms(value), PairSeparatorRegex()),
        _ => JoinTerms(GetTerms(value)),
    };

    /// <summary>Parses trimmed, non-empty text. The error does not repeat the text, which can be a secret.</summary>
    /// <returns>The value, or null and an error message.</returns>
    public static (HoconValue? Value, string? Error) Parse(ReceiverFieldInfo info, string text) => info.Type switch
    {
        "boolean" => (new HoconScalar(text == FormField.On ? "true" : "false", quoted: false, default), null),
        "number" => long.TryParse(text, NumberStyles.AllowLeadingSign, CultureInfo.InvariantCulture, out _)
            ? (new HoconScalar(text, quoted: false, default), null)
            : (null, "must be a whole number"),
        "duration" => text == FormField.Off || HoconUnits.TryDuration(text, out _)
            ? (Quote(text), null)
            : (null, HoconUnits.GetMissingUnitError(text) ?? "must be a duration such as 30s, 5m or 1h"),
        "list" => (ToList(SplitList(text is ['[', .. var items, ']'] ? items : text)), null),
        "comparisons" => (ToList(SplitList(text, index => IsInsideBrackets(text, index))), null),
        "selector" => (ToList(SplitTerms(text)), null),
        "locations" => SplitTerms(text) is var terms && terms.Count(term => term.Contains('=', StringComparison.Ordinal)) is var labels
            && labels == 0 ? (ToList(terms), null)
            : labels == terms.Length ? ParseMap(terms)
            : (null, "must be either node names or labels, not both"),
        "map" => ParseMap(QuotedText.Split(text, PairSeparatorRegex())),
        _ when IsPartlySecret(text) => (null, PartialSecretError),
        _ => (Quote(info is { Secret: true, Type: not "multiline" } ? text : QuotedText.Unquote(text)), null),
    };

    public static string[] SplitTerms(string text) => QuotedText.SplitTerms(SpacedEqualsRegex().Replace(text, "="), TermSeparatorRegex());

    public static string JoinTerms(IEnumerable<string> terms) => QuotedText.JoinTerms(terms, TermSeparatorRegex());

    private static string FormatComparison(HoconValue item)
    {
        if (item is not HoconObject block)
        {
            return string.Concat(GetTerms(item));
        }

        var (path, op, value) = (GetText("path"), GetText("op"), GetText("value"));
        var needsQuotes = value is "" or ['"' or '=' or '<' or '>', ..] || QuotedText.Quote(value) != value;
        return op + value == "" ? path : $"{path} {(op.Length > 0 ? op : "=")} {(needsQuotes ? Quote(value).ToHocon() : value)}";

        string GetText(string key) => block.Find([key]) is HoconScalar { IsNull: false } scalar ? scalar.Text : "";
    }

    private static string[] SplitList(string text, Func<int, bool>? isLiteral = null) =>
        Array.ConvertAll(QuotedText.Split(text, CommaRegex(), isLiteral), item => QuotedText.Unquote(item, CommaRegex()));

    private static bool IsInsideBrackets(string text, int index) => GetDepthChange(text[..index]) > 0 && GetDepthChange(text[index..]) < 0;

    private static int GetDepthChange(string text) => text.Count(c => c is '[' or '{') - text.Count(c => c is ']' or '}');

    private static HoconValue ToList(string[] items) =>
        items is [var item] ? Quote(item) : new HoconArray([.. items.Select(Quote)], default);

    /// <summary>Parses <c>name=value</c> or <c>name: value</c> pairs. The values of a repeated name form a list.</summary>
    private static (HoconValue? Value, string? Error) ParseMap(string[] terms)
    {
        var pairs = Array.ConvertAll(terms, term => term.Split(['=', ':'], 2, StringSplitOptions.TrimEntries));
        var fields = pairs.GroupBy(pair => pair[0], pair => QuotedText.Unquote(pair[1], PairSeparatorRegex()))
            .Select(name => KeyValuePair.Create(name.Key, ToList([.. name])));
        return Array.Exists(pairs, pair => pair is not [{ Length: > 0 }, _]) ? (null, "must be name=value pairs, separated by commas")
            : Array.Exists(pairs, pair => IsPartlySecret(pair[1])) ? (null, PartialSecretError)
            : (new HoconObject([.. fields], default), null);
    }

    private static bool IsPartlySecret(string text) =>
        text != ConfigFields.SecretPlaceholder && text.Contains(ConfigFields.SecretPlaceholder, StringComparison.Ordinal);

    private static IEnumerable<string> GetTerms(HoconValue value) => value switch
    {
        HoconArray list => list.Items.SelectMany(GetTerms),
        HoconObject block => block.Fields.SelectMany(field => GetTerms(field.Value).Select(term => $"{field.Key}={term}")),
        HoconScalar scalar => scalar.IsNull ? [] : [scalar.Text],
    };

    /// <summary>Matches a comma only before the next name, because a header value can contain commas.</summary>
    [GeneratedRegex(@",\s*(?=[\w.-]+\s*(?:=|:\s))")]
    private static partial Regex PairSeparatorRegex();

    [GeneratedRegex(",")]
    private static partial Regex CommaRegex();

    [GeneratedRegex("[, ]")]
    private static partial Regex TermSeparatorRegex();

    [GeneratedRegex(@"\s*=\s*")]
    private static partial Regex SpacedEqualsRegex();

    /// <summary>Matches the line breaks and comments of a query, and its strings so that their content is skipped.</summary>
    [GeneratedRegex("""(?<string>"(\\.|[^"\\])*"|'(\\.|[^'\\])*'|`[^`]*`)|[ \t]*(#.*|[\r\n])(#.*|\s)*""")]
    private static partial Regex LineBreakRegex();
}
