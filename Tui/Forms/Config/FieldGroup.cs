using Hocon;

namespace ClusterMonitor.Tui.Forms.Config;

/// <summary>A form field that edits one key of an entry.</summary>
internal sealed record EntryField(ReceiverFieldInfo Info, FormField Field)
{
    public string InitialText { get; } = Field.Text;

    public bool WasApplicable { get; set; }

    public bool IsChanged => Field.Text != InitialText;

    /// <summary>Gets or sets a function that completes the trimmed text before it is parsed, for example by adding a unit.</summary>
    public Func<string, string> Normalize { get; set; } = static text => text;

    /// <summary>Gets whether this is a required Boolean, which is set whenever it applies and therefore needs no control.</summary>
    public bool IsFlag => Info is { Type: "boolean", Required: true };
}

/// <summary>
/// The form fields for one block of settings. Only changed fields are written, so an override of a built-in entry stays minimal, secret
/// placeholders are sent back unchanged, and keys without a field are preserved.
/// </summary>
internal sealed class FieldGroup
{
    private readonly HoconObject _stored;
    private readonly HoconObject _inherited;
    private readonly FieldGroup? _parent;

    /// <param name="inherited">The settings of the built-in entry, which apply to the keys that are not stored.</param>
    /// <param name="isActive">Determines whether the group applies.</param>
    /// <param name="parent">The group that has the fields on which conditions depend, if they are not in this group.</param>
    public FieldGroup(
        IEnumerable<ReceiverFieldInfo> infos,
        HoconObject stored,
        HoconObject inherited,
        Func<bool> isActive,
        FormField showAdvanced,
        FieldGroup? parent = null)
    {
        _stored = stored;
        _inherited = inherited;
        _parent = parent;
        var effective = stored.Over(inherited);
        var editable = infos.Where(info => FieldText.CanEdit(info, Find(effective, info))).ToList();
        Fields = editable.ConvertAll(info =>
        {
            var text = GetInitialText(info, editable, effective);
            var isStored = Find(stored, info) is not null;
            var choices = info.Choices.Select(choice => (choice.Value, choice.Label)).ToList();
            if (choices.Count > 0 && !choices.Exists(choice => choice.Value == text))
            {
                choices.Add((text, text));
            }

            return new EntryField(info, new FormField(info.Label, text, Capitalize(info.Hint))
            {
                Options = choices.ConvertAll(choice => choice.Value),
                OptionLabels = choices.ConvertAll(choice => choice.Label),
                IsCheckBox = info.Type == "boolean",
                IsRequired = info.Required,
                Section = info.Section,

                // URLs are not masked, so that users can check them for typos.
                IsMasked = info is { Secret: true, Type: "text", Key: not "url" } or { Secret: true, Key: "tls-key" },
                IsMultiline = info.Type == "multiline",
                Unit = info.Unit,
                Default = info.DefaultValue.Length == 0 ? info.DefaultDescription
                    : FormField.IsNumber(info.DefaultValue) ? $"{info.DefaultValue} {info.Unit}".TrimEnd()
                    : info.DefaultValue,
                IsApplicable = () => isActive() && (info.WhenKey.Length == 0 || info.WhenValues.Contains(GetText(info.WhenKey)))
                    && (isStored || RuleCatalog.AppliesToMetric(info.Key, () => GetText("metric"))),
                IsCollapsed = () => info is { Type: "boolean", Required: true }
                    || (info.Advanced && !isStored && !showAdvanced.IsChecked && GetText(info.Key) == text),
            });
        });
        foreach (var entry in Fields)
        {
            entry.WasApplicable = entry.Field.IsApplicable();
            entry.Field.Validate = text => FieldText.Parse(entry.Info, entry.Normalize(text)).Error;
        }
    }

    public IReadOnlyList<EntryField> Fields { get; }

    public static string Capitalize(string text) => text.Length > 0 ? char.ToUpperInvariant(text[0]) + text[1..] : text;

    /// <summary>Makes fields with the same label share their text, so that input survives a change of the type or comparison.</summary>
    public static void ShareText(IEnumerable<EntryField> fields)
    {
        foreach (var siblings in fields.Where(f => !f.Info.Secret).GroupBy(f => (f.Info.Label, f.Info.Type, f.Info.Choices.ToString())))
        {
            foreach (var source in siblings)
            {
                source.Field.OnEdited += Copy;
                if (source is { WasApplicable: true, InitialText.Length: > 0 })
                {
                    Copy();
                }

                void Copy()
                {
                    foreach (var sibling in siblings)
                    {
                        sibling.Field.Text = source.Field.Text;
                    }
                }
            }
        }
    }

    /// <summary>Returns the field for a key, preferring one that applies.</summary>
    public EntryField? Find(string key) => Fields.Where(f => f.Info.Key == key).OrderBy(f => !f.Field.IsApplicable()).FirstOrDefault();

    public string GetText(string key) => Find(key)?.Field.Text.Trim() ?? _parent?.GetText(key) ?? "";

    /// <summary>Returns the stored settings with the changes applied.</summary>
    /// <param name="isOmitted">Selects the fields whose changes are left out. Invalid fields must be omitted.</param>
    public HoconObject CreateBody(Func<FormField, bool> isOmitted)
    {
        var body = _stored;

        // Remove keys first, because two fields with different conditions can have the same key.
        foreach (var entry in Fields.Where(f => !f.Info.Key.StartsWith('$')).OrderBy(f => f.Field.IsApplicable()))
        {
            var isApplicable = entry.Field.IsApplicable();
            if (!isOmitted(entry.Field) && (isApplicable != entry.WasApplicable || (isApplicable && entry.IsChanged)))
            {
                body = body.WithValue(entry.Info.Key.Split('.'), GetValue(entry, isApplicable ? entry.Field.Text.Trim() : ""));
            }
        }

        return body;
    }

    private static HoconValue? Find(HoconObject body, ReceiverFieldInfo info) =>
        body.Find(info.Key.Split('.')) is { } value and not HoconScalar { IsNull: true } ? value : null;

    private static string GetInitialText(ReceiverFieldInfo info, List<ReceiverFieldInfo> all, HoconObject effective)
    {
        var text = FieldText.Format(info, Find(effective, info));
        if (info.Choices.Count == 0)
        {
            return info.Type != "boolean" || text.Length > 0 ? text : info.Required ? FormField.On : info.DefaultValue;
        }

        var match = info.Choices.FirstOrDefault(
            c => text.Equals(c.Value, StringComparison.OrdinalIgnoreCase) || text.Equals(c.Label, StringComparison.OrdinalIgnoreCase));

        // An unset choice follows from the keys that depend on it, as the comparison does from the key of the threshold.
        var dependents = all.FindAll(f => f.WhenKey == info.Key && Find(effective, f) is not null);
        return text.Length > 0 ? match?.Value ?? text : info.Choices
            .OrderByDescending(c => dependents.Count(f => f.WhenValues.Contains(c.Value)))
            .ThenBy(c => c.Value != info.DefaultValue)
            .First().Value;
    }

    /// <summary>Returns the value to store, or null to remove the key.</summary>
    private HoconValue? GetValue(EntryField entry, string text)
    {
        var info = entry.Info;
        var inherited = Find(_inherited, info);
        if (text.Length > 0)
        {
            text = entry.Normalize(text);
        }

        if (text.Length == 0)
        {
            // An omitted key would be inherited from the built-in entry.
            return inherited is null ? null : FieldText.Null;
        }

        if (inherited is null ? info.Type is "choice" or "boolean" && text == info.DefaultValue : text == FieldText.Format(info, inherited))
        {
            return null;
        }

        // Blocks are merged with the inherited block, so a removed name must be null.
        var value = FieldText.Parse(info, text).Value;
        return value is HoconObject map && inherited is HoconObject names
            ? map.Over(new HoconObject([.. names.Fields.Select(f => KeyValuePair.Create(f.Key, (HoconValue)FieldText.Null))], default))
            : value;
    }
}
