using ClusterMonitor.Tui.Forms.Config;
using Hocon;

namespace ClusterMonitor.Tui.Forms.Settings;

/// <summary>Invites a user of the web UI, or changes the role, scope and expiration date of an existing user.</summary>
internal sealed class UserForm : SettingsForm
{
    private readonly FormField _name = new("Name", "", "Shown in events and in the audit log") { IsRequired = true };
    private readonly FormField _role;
    private readonly FormField _nodes;
    private readonly FormField _checks;
    private readonly FormField _lifetime;

    /// <param name="userExists">Finds the listed users. The seed checks the name again, unless it is too old to do so.</param>
    public UserForm(LoadedEntry? entry, Func<string, bool> userExists)
        : base(SettingsKinds.Users, entry)
    {
        _name.Validate = name => userExists(name)
            ? $"{name} already exists; in the list, press E to edit the user or run :new-link"
            : AccountValidators.ValidateName(name);
        var role = entry?.Format("role") is { Length: > 0 } current ? current : AccountValidators.Roles[0];
        _role = new FormField("Role", role, "Viewers read, operators also configure, admins also manage users")
        {
            Options = AccountValidators.Roles,
        };
        _nodes = CreateScopeField("Nodes", "nodes", "web-*, team=shop");
        _checks = CreateScopeField("Checks", "checks", "shop.*");
        _lifetime = new FormField("Access ends in", "", "For example, 12h or 30d, or never")
        {
            Default = entry?.Format("expires") is { Length: > 0 } ? "unchanged" : "never",
            Validate = text => text == "never" ? null : OptionValidators.ValidateLifetime(text),
        };
        FormField[] identity = entry is null ? [_name] : [];
        Fields = [.. identity, _role, _nodes, _checks, _lifetime];
        Actions = [entry is null ? new FormAction("Create sign-in link", Invite) : new FormAction("Save", Save)];
        Message = new FormMessage("If you limit either nodes or checks, the user sees only what you list.");
    }

    public override string Title => Entry is null ? "Invite user" : base.Title;

    public override IReadOnlyList<FormField> Fields { get; }

    public override IReadOnlyList<FormAction> Actions { get; }

    private TimeSpan? Lifetime => HoconUnits.TryDuration(_lifetime.Text.Trim(), out var lifetime) ? lifetime : null;

    /// <summary>Requests a sign-in link and shows it, unless another form has been opened in the meantime.</summary>
    public static void SendInvitation(AppState state, InviteUser request, Action<string> onError)
    {
        var form = state.Form;
        state.Send(state.WithUser(request), response =>
        {
            if (response is not SignInLink link)
            {
                onError(EntryActions.GetError(response));
            }
            else if (state.Form is null || state.Form == form)
            {
                var expires = state.Clock.FormatLongTime(link.ExpiresMs, stackalloc char[Quantity.BufferSize]);
                state.Form = new LinkForm(
                    "Sign-in link", link.Url, $"This link {AccountEntry.DescribeEffect(link)}. It works once and expires at {expires}.");
                state.View.OnEntryAdded(state, SettingsKinds.Users.Name, request.Name);
            }
        });
    }

    private FormField CreateScopeField(string label, string key, string example) =>
        new(label, FieldText.JoinTerms(Entry?.GetStrings(key) ?? []), $"Limits access to these names or labels: {example}")
        {
            Default = "no limit",
            Validate = text => FieldText.SplitTerms(text).Select(AccountValidators.ValidateScopeTerm).FirstOrDefault(e => e is not null),
        };

    private void Invite(AppState state)
    {
        if (!ValidateFields())
        {
            return;
        }

        var request = new InviteUser
        {
            Name = _name.Text.Trim(),
            CreateOnly = true,
            Role = _role.Text,
            Nodes = { FieldText.SplitTerms(_nodes.Text) },
            Checks = { FieldText.SplitTerms(_checks.Text) },
        };
        if (Lifetime is { } lifetime)
        {
            request.ForMs = (long)lifetime.TotalMilliseconds;
        }

        SendInvitation(state, request, error => Message = new FormMessage(error, false));
    }

    private void Save(AppState state)
    {
        if (!ValidateFields())
        {
            return;
        }

        var body = Entry!.Settings.WithValue(["role"], SettingText.ToScalar(_role.Text))
            .WithValue(["nodes"], SettingText.ToList(FieldText.SplitTerms(_nodes.Text)))
            .WithValue(["checks"], SettingText.ToList(FieldText.SplitTerms(_checks.Text)));
        var expires = (state.Clock.Now + Lifetime)?.ToString("O", CultureInfo.InvariantCulture) ?? "";
        if (_lifetime.Text.Trim().Length > 0)
        {
            body = body.WithValue(["expires"], SettingText.ToScalar(expires));
        }

        Put(state, Entry.Name, ConfigJson.Serialize(body));
    }
}
