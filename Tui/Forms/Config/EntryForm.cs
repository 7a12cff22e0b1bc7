using Google.Protobuf;
using Hocon;

namespace ClusterMonitor.Tui.Forms.Config;

/// <summary>
/// Adds or edits an entry whose types and fields come from a catalog. The form opens with the catalog of this program, and is replaced if
/// the seed serves a different one.
/// </summary>
internal abstract class EntryForm : ConfigChangeForm
{
    private const int MaxNameLength = 63;

    private static readonly ReceiverFieldInfo EnabledInfo =
        EntryTypes.Describe(FieldDefinition.Switch(ConfigBody.EnabledKey, "Enabled", FormField.On) with { IsAdvanced = false });

    private readonly IReadOnlyList<ReceiverTypeInfo> _catalog;
    private readonly Dictionary<string, FieldGroup> _groups = [];
    private readonly Dictionary<string, bool> _isNameTaken = [];
    private readonly FormField _name;
    private bool _isCatalogConfirmed;
    private PutConfig? _confirmedRequest;

    /// <summary>Incremented on each submission, so that the responses to earlier dry runs are ignored.</summary>
    private int _attempt;

    /// <param name="item">The entry to edit, or null to add one.</param>
    /// <param name="catalog">The types that the seed serves, or null if they are not known yet.</param>
    /// <param name="template">The initial settings of a new entry.</param>
    protected EntryForm(ConfigKind kind, ConfigItem? item, IReadOnlyList<ReceiverTypeInfo>? catalog, HoconObject? template = null)
    {
        Kind = kind;
        Item = item;
        _catalog = catalog ?? [.. EntryTypes.Describe(kind.Name)];
        _isCatalogConfirmed = catalog is not null;
        Stored = template ?? ConfigValueText.ParseBody(item is { Source: ConfigItemSource.Store } ? item.Body : "");

        // The built-in "clear" is omitted, because the seed moves it with the threshold.
        Inherited = ConfigValueText.ParseBody(item is { Source: ConfigItemSource.Default } ? item.Body : item?.DefaultBody ?? "")
            .WithValue(["clear"], null);

        var effective = Stored.Over(Inherited);
        var isReceiver = kind == ConfigKind.Receivers;
        var currentType = _catalog.FirstOrDefault(type => isReceiver
            ? ConfigValueText.Format(effective.Find(["type"])) == type.Name
            : effective.Find([type.Name]) is not (null or HoconScalar { IsNull: true }));
        List<ReceiverTypeInfo> types = currentType is null ? [.. _catalog.OrderBy(t => t.Name is not ("email" or "slack"))] : [currentType];
        TypeField = new FormField("Type", types[0].Name, $"Select one of {types.Count} types with Left, Right or the first letter")
        {
            Options = types.ConvertAll(type => type.Name),
            OptionLabels = types.ConvertAll(type => type.Description),
            IsApplicable = () => types.Count > 1,
        };
        foreach (var type in types)
        {
            var infos = item is null ? type.Fields : type.Fields.Where(f => f.Key != RuleCatalog.TemplateKey).Append(EnabledInfo);
            _groups[type.Name] = new FieldGroup(infos, Stored, Inherited, () => TypeField.Text == type.Name, ShowAdvanced);
        }

        _name = new FormField("Name", "", "Letters, digits, '.', '-' and '_'. Spaces become hyphens")
        {
            IsApplicable = () => item is null,
        };
        FieldGroup.ShareText(AllSettings);
        Message = new FormMessage(item is { Source: ConfigItemSource.Default } ? "Built-in rule. Only your changes are stored." : "");
    }

    public override string Title => Item is null ? $"New {Kind.Noun}" : $"Edit {Kind.Noun} {Item.Name}";

    public override IReadOnlyList<FormField> Fields
    {
        get
        {
            _name.Default = Item is null && GenerateName() is { Length: > 0 } suggested ? suggested : "generated";
            var settings = Settings.Fields.ToLookup(entry => entry.Info.Advanced, entry => entry.Field);
            return [TypeField, .. settings[false], _name, .. ExtraFields, ShowAdvanced, .. settings[true]];
        }
    }

    public override IReadOnlyList<FormAction> Actions =>
        Item is null ? [new FormAction("Save", Save)] : [new FormAction("Save", Save), new FormAction("Reload", Reload)];

    protected ConfigKind Kind { get; }

    protected ConfigItem? Item { get; }

    protected HoconObject Stored { get; }

    protected HoconObject Inherited { get; }

    protected FormField TypeField { get; }

    protected FormField ShowAdvanced { get; } = FormField.CreateCheckBox("More options", false, "Space shows or hides the other settings");

    /// <summary>Gets the settings of the selected type.</summary>
    protected FieldGroup Settings => _groups[TypeField.Text];

    protected IEnumerable<EntryField> AllSettings => _groups.Values.SelectMany(group => group.Fields);

    protected virtual IEnumerable<FormField> ExtraFields => [];

    /// <summary>Gets whether the seed's warnings are shown before the entry is saved instead of afterward.</summary>
    protected virtual bool ConfirmsWarnings => false;

    /// <summary>Gets whether the form shows warnings about its current values.</summary>
    protected bool IsAwaitingConfirmation => _confirmedRequest?.Body == ConfigJson.Serialize(CreateBody(_ => false));

    protected string Name => Item?.Name
        ?? (_name.Text.Trim() is { Length: > 0 } typed ? FieldText.ToEntryName(typed) : GenerateName());

    private bool IsNameGenerated => Item is null && _name.Text.Trim().Length == 0;

    public override IEnumerable<SeedRequest> GetRequests(AppState state)
    {
        if (!_isCatalogConfirmed)
        {
            yield return new SeedRequest($"types of {Kind.Name}", new ListConfigKinds { TypesOf = Kind.Name }, response =>
            {
                _isCatalogConfirmed = response is not RequestFailed;
                var served = (response as ConfigKindList)?.Kinds.SelectMany(kind => kind.EntryTypes).ToList() ?? [];
                if (state.Form == this && served.Count > 0 && !served.SequenceEqual(_catalog))
                {
                    Replace(state, Item, served);
                }
            })
            { Interval = TimeSpan.FromSeconds(2) };
        }

        if (IsNameGenerated && Name is { Length: > 0 } name && !_isNameTaken.ContainsKey(name))
        {
            yield return new SeedRequest($"{Kind.Noun} named {name}", new GetConfig { Kind = Kind.Name, Name = name }, response =>
                _isNameTaken.TryAdd(name, response is ConfigItem));
        }
    }

    protected abstract EntryForm Recreate(ConfigItem? item, IReadOnlyList<ReceiverTypeInfo> catalog);

    /// <summary>Returns the words from which the name of a new entry is generated if the user enters none.</summary>
    protected abstract string SuggestName();

    /// <inheritdoc cref="FieldGroup.CreateBody"/>
    protected virtual HoconObject CreateBody(Func<FormField, bool> isOmitted) => Settings.CreateBody(isOmitted);

    /// <summary>Returns the field that edits the value at a path, or a parent or child of that value.</summary>
    protected virtual FormField? FindField(IReadOnlyList<string> path) => Settings.Fields
        .Where(entry => entry.Field.IsApplicable() && entry.Info.Key.Split('.').Zip(path).All(pair => pair.First == pair.Second))
        .Select(entry => entry.Field)
        .FirstOrDefault();

    /// <summary>Copies the user's changes from a form that this form replaces. Returns the values that they would overwrite.</summary>
    protected virtual List<string> CopyChanges(EntryForm previous)
    {
        _name.Text = previous._name.Text;
        ShowAdvanced.Text = previous.ShowAdvanced.Text;
        TypeField.Edit(_groups.ContainsKey(previous.TypeField.Text) ? previous.TypeField.Text : TypeField.Text);
        return CopyChanges(previous.Settings, Settings);
    }

    protected static List<string> CopyChanges(FieldGroup source, FieldGroup target)
    {
        var overwritten = new List<string>();
        foreach (var changed in source.Fields.Where(entry => entry.IsChanged && entry.Field.IsApplicable()))
        {
            if (target.Find(changed.Info.Key) is { } entry)
            {
                entry.Field.Text = changed.Field.Text;
                if (entry.InitialText != changed.InitialText && entry.IsChanged)
                {
                    overwritten.Add($"\nSaving replaces the current value of \"{entry.Info.Label.Trim()}\": {entry.InitialText}");
                }
            }
        }

        return overwritten;
    }

    /// <summary>Validates the fields. If any is invalid, also asks the seed about the others, so that all errors appear at once.</summary>
    protected bool Validate(AppState state)
    {
        _attempt++;
        var isValid = ValidateFields();
        if (!isValid)
        {
            FindMoreErrors(state);
        }

        return isValid;
    }

    protected override void OnRejected(AppState state, QueryRefused rejection)
    {
        var isNameTaken = Item is null && rejection.Reason == QueryRefusal.PreconditionFailed;
        var field = isNameTaken || (Item is null && rejection.IsInvalidName) ? _name
            : rejection.Field.Length > 0 ? FindField(HoconPath.Parse(rejection.Field))
            : null;
        if (field is { Error.Length: 0 })
        {
            var name = Name;
            if (isNameTaken)
            {
                _isNameTaken[name] = true;
            }

            field.Error = !isNameTaken ? ConfigFields.GetFieldError(rejection)
                : IsNameGenerated ? $"{name} already exists; save again to use {Name}, or enter a name"
                : $"{name} already exists; enter a different name";
            ShowFieldErrors();
            FindMoreErrors(state);
        }
    }

    /// <summary>Warns about node names and labels that match nothing, which are usually typing errors.</summary>
    protected static IEnumerable<string> FindUnmatchedNodes(AppState state, IEnumerable<string> terms) => UnmatchedNameWarnings.ForSelector(
        "node", NodeSelector.Parse([.. terms]), state.LiveFleet.Rows, row => row.Name, row => row.Identity.Labels);

    /// <summary>Returns the suggested name, with a numeric suffix if it is known to be in use.</summary>
    private string GenerateName()
    {
        var stem = EntryName.FromTitle(SuggestName(), MaxNameLength);
        var name = stem;
        for (var number = 2; _isNameTaken.GetValueOrDefault(name); number++)
        {
            var suffix = $"-{number}";
            name = stem[..Math.Min(stem.Length, MaxNameLength - suffix.Length)] + suffix;
        }

        return name;
    }

    /// <summary>The seed reports one error per request, so each dry run omits the fields that are known to be invalid.</summary>
    private void FindMoreErrors(AppState state)
    {
        if (Fields.Any(field => field is { IsRequired: true, Error.Length: > 0 }))
        {
            return;
        }

        var attempt = _attempt;
        var request = new PutConfig
        {
            Kind = Kind.Name,
            Name = Name.Length > 0 && _name.Error.Length == 0 ? Name : EntryName.FromTitle(Kind.Noun, MaxNameLength),
            Body = ConfigJson.Serialize(CreateBody(field => field.Error.Length > 0 || field.FindError().Length > 0)),
            DryRun = true,
        };
        state.Send(request, response =>
        {
            if (response is QueryRefused rejection && state.Form == this && attempt == _attempt)
            {
                OnRejected(state, rejection);
            }
        });
    }

    private void Save(AppState state)
    {
        if (!Validate(state))
        {
            return;
        }

        var body = ConfigJson.Serialize(CreateBody(_ => false));
        if (Item is not null && body == ConfigJson.Serialize(Stored))
        {
            state.Form = null;
            state.Notice = ("No changes to save", true);
            return;
        }

        ConfigPrecondition precondition = Item is null ? new() { IfNoneMatch = { "*" } } : new() { IfMatch = { Item.Revision } };
        var request = new PutConfig { Kind = Kind.Name, Name = Name, Body = body, Precondition = precondition };
        var conflictText = Item is null
            ? null
            : $"Someone else has changed or deleted {Item.Name}. Reload shows the current version and keeps your changes.";
        var successText = $"Saved {Kind.Noun} {Name}";
        if (ConfirmsWarnings && !request.Equals(_confirmedRequest))
        {
            ConfirmWarnings(state, request, () => SendChange(state, request, successText, conflictText));
        }
        else
        {
            SendChange(state, request, successText, conflictText);
        }
    }

    /// <summary>Saves the entry unless a dry run returns warnings. Saving the same values again accepts the warnings.</summary>
    private void ConfirmWarnings(AppState state, PutConfig request, Action save) =>
        state.Send(new PutConfig(request) { DryRun = true }, response =>
        {
            if (state.Form != this)
            {
                return;
            }

            if (response is not ConfigResult { Warnings.Count: > 0 } result)
            {
                AcceptedWarnings = [];
                save();
                return;
            }

            _confirmedRequest = request.Clone();
            AcceptedWarnings = result.Warnings;
            var lines = result.Warnings.Select(text => FormatWarning(text, result.FieldWarnings.FirstOrDefault(w => w.Text == text)));
            Message = new FormMessage(string.Join('\n', lines.Prepend("Not saved yet. Correct these values, or save again:")), false);
        });

    private string FormatWarning(string text, FieldWarning? warning) =>
        warning is { Field.Length: > 0 } && FindField(HoconPath.Parse(warning.Field)) is { } field
            ? $"{field.Label.Trim()}: {warning.Detail}"
            : text;

    private void Reload(AppState state) => state.Send(new GetConfig { Kind = Kind.Name, Name = Name }, response =>
    {
        if (response is not ConfigItem latest)
        {
            Message = new FormMessage((response as QueryRefused)?.Text ?? "no response from the seed", false);
        }
        else if (state.Form == this)
        {
            var (form, overwritten) = Replace(state, latest, _catalog);
            var author = latest.Author.Length > 0 ? $", last changed by {latest.Author}" : "";
            form.Message = new FormMessage($"Loaded the current version{author}.{string.Concat(overwritten)}");
        }
    });

    private (EntryForm Form, List<string> Overwritten) Replace(AppState state, ConfigItem? item, IReadOnlyList<ReceiverTypeInfo> catalog)
    {
        var form = Recreate(item, catalog);
        state.Form = form;
        return (form, form.CopyChanges(this));
    }
}
