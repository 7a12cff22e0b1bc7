using Hocon;

namespace ClusterMonitor.Tui.Forms.Config;

/// <summary>
/// Edits a check or rule with one field per top-level key, or adds a check. Only changed fields are written, so an override of a built-in
/// rule stays minimal and secret placeholders are sent back unchanged.
/// </summary>
internal sealed class ConfigEntryForm : ConfigChangeForm
{
    private const string AverageKey = "average";

    private readonly ConfigKind _kind;
    private readonly ConfigItem? _item;
    private readonly List<(FormField Field, string InitialText)> _settings = [];
    private readonly FormField _name = new("name", "", "Letters, digits, '.', '-' and '_'");
    private readonly FormField _type = new("type", "http", "Left, Right or Space selects the type") { Options = ConfigKind.CheckTypes };
    private readonly FormField _target = new("target", "", "URL for http, HOST:PORT for tcp and tls, HOST for dns, ping and snmp");
    private readonly FormField _other = new("other keys", "", "Any other settings in HOCON: labels.team = web");

    /// <param name="item">The entry to edit, or null to add a check.</param>
    public ConfigEntryForm(ConfigKind kind, ConfigItem? item)
    {
        _kind = kind;
        _item = item;
        var body = item is null ? HoconObject.Empty : ConfigValueText.GetEffectiveBody(item);
        string[] snmpKeys = item is null || body.TryGet(ConfigKind.SnmpType, out _) ? [.. ConfigKind.SnmpKeys.Select(k => k.Key)] : [];
        string[] thresholdKeys = body.TryGet("above", out _) || body.TryGet("below", out _) ? [AverageKey] : [];
        foreach (var key in body.Fields.Select(f => f.Key).Union(thresholdKeys).Union(snmpKeys).Union(kind.CommonKeys.Select(k => k.Key)))
        {
            var text = ConfigValueText.Format(body.Find([key]));
            var field = new FormField(key, text, GetHint(key))
            {
                IsMasked = ConfigKind.IsSecret(key),
                IsApplicable = () => item is not null || !snmpKeys.Contains(key) || _type.Text == ConfigKind.SnmpType,
            };
            _settings.Add((field, text));
        }

        FormField[] identity = item is null ? [_name, _type, _target] : [];
        Fields = [.. identity, .. _settings.Select(s => s.Field), _other];
        Actions = item is null ? [new FormAction("Save", Save)] : [new FormAction("Save", Save), new FormAction("Reload", Reload)];
        Message = new FormMessage(item is { Source: ConfigItemSource.Default } ? "Built-in rule. Only your changes are stored." : "");
    }

    public override string Title => _item is null ? $"New {_kind.Noun}" : $"Edit {_kind.Noun} {_item.Name}";

    public override IReadOnlyList<FormField> Fields { get; }

    public override IReadOnlyList<FormAction> Actions { get; }

    private IEnumerable<FormField> ChangedFields =>
        _settings.Where(s => s.Field.Text != s.InitialText && s.Field.IsApplicable()).Select(s => s.Field);

    private string GetHint(string key) => _kind.CommonKeys.Concat(ConfigKind.SnmpKeys).FirstOrDefault(k => k.Key == key).Hint ?? key switch
    {
        "above" or "below" => "Threshold, such as 90%, 50MB or 16",
        AverageKey => "Window of the moving average, such as 5m. Leave empty to test each sample",
        "clear" => "Recovery threshold. The default moves with the threshold",
        _ => "Text, a [list] or an { object }. Leave empty to remove the key",
    };

    /// <exception cref="HoconException">A field contains malformed HOCON.</exception>
    private string CreateBody()
    {
        var stored = ConfigValueText.ParseBody(_item is { Source: ConfigItemSource.Store } ? _item.Body : "");
        var defaults = ConfigValueText.ParseBody(_item is { Source: ConfigItemSource.Default } ? _item.Body : _item?.DefaultBody ?? "");
        var values = new OrderedDictionary<string, HoconValue>(stored.Fields, StringComparer.Ordinal);
        if (_item is null)
        {
            values[_type.Text] = ConfigValueText.Parse(_type.Text, _target.Text.Trim());
        }

        foreach (var field in ChangedFields)
        {
            var (key, text) = (field.Label, field.Text.Trim());
            if (text == ConfigValueText.Format(defaults.Find([key])))
            {
                values.Remove(key);
            }
            else
            {
                // Write an explicit null for an empty field, because an omitted key is inherited from the built-in entry.
                values[key] = text.Length == 0 ? new HoconScalar("null", quoted: false, default) : ConfigValueText.Parse(key, text);
            }
        }

        // The seed shortens an inherited window if the entry sets "for", so store the window that the form shows.
        if (ChangedFields.Any(field => field.Label == "for") && defaults.Find([AverageKey]) is { } window)
        {
            values.TryAdd(AverageKey, window);
        }

        return HoconReader.Read(_other.Text, _other.Label).Over(new HoconObject([.. values], default)).ToHocon();
    }

    private void Save(AppState state)
    {
        if (_item is null && Array.Find([_name, _target], field => field.Text.Trim().Length == 0) is { } missing)
        {
            Message = new FormMessage($"\"{missing.Label}\" is required", false);
            return;
        }

        if (_item is not null && !ChangedFields.Any() && _other.Text.Trim().Length == 0)
        {
            state.Form = null;
            state.Notice = ("No changes to save", true);
            return;
        }

        var request = new PutConfig
        {
            Kind = _kind.Name,
            Name = _item?.Name ?? _name.Text.Trim(),
            Precondition = _item is null ? new() { IfNoneMatch = { "*" } } : new() { IfMatch = { _item.Revision } },
        };
        try
        {
            request.Body = CreateBody();
        }
        catch (HoconException e)
        {
            Message = new FormMessage($"{e.Origin.Source}: {e.Problem}", false);
            return;
        }

        var conflictText = _item is null
            ? null
            : $"Someone else has changed or deleted {_item.Name}. Reload shows the current version and keeps your changes.";
        SendChange(state, request, $"Saved {_kind.Noun} {request.Name}", conflictText);
    }

    private void Reload(AppState state) => state.Send(new GetConfig { Kind = _kind.Name, Name = _item!.Name }, response =>
    {
        if (response is not ConfigItem latest)
        {
            Message = new FormMessage((response as QueryRefused)?.Text ?? "no response from the seed", false);
        }
        else if (state.Form == this)
        {
            state.Form = CreateRebased(latest);
        }
    });

    private ConfigEntryForm CreateRebased(ConfigItem latest)
    {
        // Keep a field for every edited key, even if the latest version no longer contains that key.
        var kind = _kind with { CommonKeys = [.. _kind.CommonKeys, .. ChangedFields.Select(field => (field.Label, field.Hint))] };
        var form = new ConfigEntryForm(kind, latest);
        var overwritten = new List<string>();
        foreach (var (field, initialText) in _settings.Where(s => s.Field.Text != s.InitialText))
        {
            var target = form._settings.First(s => s.Field.Label == field.Label);
            target.Field.Text = field.Text;
            if (target.InitialText != initialText && target.InitialText != field.Text)
            {
                overwritten.Add($"\nSaving replaces the current value of \"{field.Label}\": {target.InitialText}");
            }
        }

        form._other.Text = _other.Text;
        var author = latest.Author.Length > 0 ? $", last changed by {latest.Author}" : "";
        form.Message = new FormMessage($"Loaded the current version{author}.{string.Concat(overwritten)}");
        return form;
    }
}
