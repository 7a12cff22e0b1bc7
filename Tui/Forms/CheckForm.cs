using ClusterMonitor.Tui.Forms.Config;

namespace ClusterMonitor.Tui.Forms;

internal sealed class CheckForm : EntryForm
{
    private readonly LoadedEntry? _original;

    /// <param name="original">The check to copy, if any.</param>
    public CheckForm(ConfigItem? item, IReadOnlyList<ReceiverTypeInfo>? catalog = null, LoadedEntry? original = null)
        : base(ConfigKind.Checks, item, catalog, original is null ? null : CheckChange.Copy(original.Settings))
    {
        _original = original;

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

        List<FormField> secrets = original is null ? [] : [.. Settings.Fields.Select(e => e.Field).Where(f => HasPlaceholder(f.Text))];
        foreach (var field in secrets)
        {
            var validate = field.Validate;
            field.Validate = text =>
                HasPlaceholder(text) ? $"replace {ConfigFields.SecretPlaceholder} with the value" : validate?.Invoke(text);
        }

        if (secrets.Count > 0)
        {
            Message = new FormMessage($"Secrets are not copied. Enter again: {string.Join(", ", secrets.Select(field => field.Label))}");
        }

        static bool HasPlaceholder(string text) => text.Contains(ConfigFields.SecretPlaceholder, StringComparison.Ordinal);
    }

    protected override EntryForm Recreate(ConfigItem? item, IReadOnlyList<ReceiverTypeInfo> catalog) =>
        new CheckForm(item, catalog, _original);

    protected override string SuggestName()
    {
        var target = Settings.Find(TypeField.Text)!;
        var text = target.Field.Text.Trim();
        return Settings.GetText("title") is { Length: > 0 } title && title.Any(char.IsAsciiLetterOrDigit) ? title.ToLowerInvariant()
            : _original is not null ? $"{_original.Name}-copy"
            : target.IsFlag ? "job"
            : text.Length > 0 && CheckCatalog.Find(TypeField.Text) is { } type
            ? CheckTarget.Parse(type.Kind, target.Normalize(text)).Target?.GetDefaultName() ?? ""
            : text;
    }

    protected override IEnumerable<string> GetWarnings(AppState state) =>
        FindUnmatchedNodes(state, FieldText.SplitTerms($"{Settings.GetText("from")} {Settings.GetText("runs-on")}").Except(["all"]));
}
