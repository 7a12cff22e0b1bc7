using Hocon;

namespace ClusterMonitor.Tui.Forms.Config;

/// <summary>Reads and creates the values of settings that no catalog describes.</summary>
internal static class SettingText
{
    public static List<string> GetStrings(HoconValue? value) => value switch
    {
        HoconArray list => [.. list.Items.Select(ConfigValueText.Format)],
        HoconScalar { IsNull: false } scalar => [scalar.Text],
        _ => [],
    };

    public static HoconScalar? ToScalar(string text) => text.Trim() is { Length: > 0 } value ? FieldText.Quote(value) : null;

    public static HoconArray? ToList(IEnumerable<string> items) =>
        items.Select(FieldText.Quote).ToList() is { Count: > 0 } list ? new([.. list], default) : null;

    /// <summary>Returns a <c>KEY=PATTERN</c> term for each pattern in a block.</summary>
    public static IEnumerable<string> GetTerms(HoconValue? block) =>
        ((block as HoconObject)?.Fields ?? []).SelectMany(field => GetStrings(field.Value).Select(pattern => $"{field.Key}={pattern}"));

    /// <summary>Formats a node selector as name patterns and label terms. Returns an empty string if it selects all nodes.</summary>
    public static string FormatSelector(HoconValue? selector) => FieldText.Format(new ReceiverFieldInfo { Type = "selector" }, selector);
}
