using ClusterMonitor.Tui.Forms.Config;
using Hocon;

namespace ClusterMonitor.Tui.Forms;

internal sealed class CheckForm : EntryForm
{
    private readonly HoconObject? _template;

    /// <param name="template">The settings of the check to copy, if any.</param>
    public CheckForm(ConfigItem? item, IReadOnlyList<ReceiverTypeInfo>? catalog = null, HoconObject? template = null)
        : base(ConfigKind.Checks, item, catalog, template)
    {
        _template = template;

        // The seed reads the target first and stops at an error, so the target is validated here.
        foreach (var target in AllSettings.Where(entry => entry.Info is { Required: true, Destination: true }))
        {
            if (CheckCatalog.Find(target.Info.Key) is { } type)
            {
                // Browsers display URLs without the scheme.
                target.Normalize = text =>
                    type.Syntax == TargetSyntax.Url && text != ConfigFields.SecretPlaceholder
                        && !text.Contains("://", StringComparison.Ordinal) ? type.DefaultScheme + text : text;
                var validate = target.Field.Validate!;
                target.Field.Validate = text => validate(text)
                    ?? (target.IsChanged && CheckTarget.Parse(type.Kind, target.Normalize(text)) is (null, var error) ? error : null);
            }
        }
    }

    protected override EntryForm Recreate(ConfigItem? item, IReadOnlyList<ReceiverTypeInfo> catalog) =>
        new CheckForm(item, catalog, _template);

    protected override string SuggestName()
    {
        var target = Settings.Find(TypeField.Text)!;
        var text = target.Field.Text.Trim();
        return Settings.GetText("title") is { Length: > 0 } title && title.Any(char.IsAsciiLetterOrDigit) ? title.ToLowerInvariant()
            : target.IsFlag ? "job"
            : text.Length > 0 && CheckCatalog.Find(TypeField.Text) is { } type
            ? CheckTarget.Parse(type.Kind, target.Normalize(text)).Target?.GetDefaultName() ?? ""
            : text;
    }

    protected override IEnumerable<string> GetWarnings(AppState state) =>
        FindUnmatchedNodes(state, FieldText.SplitTerms($"{Settings.GetText("from")} {Settings.GetText("runs-on")}").Except(["all"]));
}
