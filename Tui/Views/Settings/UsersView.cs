using ClusterMonitor.Tui.Forms;
using ClusterMonitor.Tui.Forms.Config;
using ClusterMonitor.Tui.Forms.Settings;

namespace ClusterMonitor.Tui.Views.Settings;

/// <summary>Lists the users of the web UI.</summary>
internal sealed class UsersView : EntryListView<UsersView.Row>
{
    private string? _twoFactorRole;

    public UsersView()
        : base(SettingsKinds.Users)
    {
        var edit = CreateKey('E', "edit", 2, (state, row) =>
            ConfigEditor.Load(state, SettingsKinds.Users, row.Name, item => new UserForm(new(item), Exists))) with
        {
            RequiresAdmin = true,
        };
        var reset = CreateKey(KeyboardShortcut.PaletteOnly, "reset 2FA", 6, (state, row) => state.Form = row.Account.TwoFactor is true
            ? new ResetTwoFactorForm(row.Name)
            : new MessageForm("Reset two-factor authentication", $"{row.Name} has no second factor."));
        var require = new KeyboardShortcut(KeyboardShortcut.PaletteOnly, "require 2FA", 5, state =>
            state.Form = _twoFactorRole is { } role ? new TwoFactorPolicyForm(role) : null);
        Keys = new KeyMap
        {
            { "invite a user", new KeyboardShortcut('N', "invite", 1, s => s.Form = new UserForm(null, Exists)) { RequiresAdmin = true } },
            { "change the role, scope or expiration date", edit, edit.CreateAlias(Key.Enter) },
            {
                "create a link that sets a new password",
                CreateKey(KeyboardShortcut.PaletteOnly, "new link", 3, CreateLink) with { RequiresAdmin = true }
            },
            { "remove the user", ConfigKeys.CreateDeleteKey(SettingsKinds.Users, () => Selected?.Name, 4) with { RequiresAdmin = true } },
            { "require two-factor authentication (2FA) for a role", require with { RequiresAdmin = true } },
            { "reset the user's two-factor authentication", reset with { RequiresAdmin = true } },
            { "", ListKeys },
        };
    }

    public override KeyMap Keys { get; }

    protected override ViewTable<Row> Table { get; } = new()
    {
        { new("USER", 10, 20, 40, 0), DrawName, row => row.Name },
        { new("ROLE", 8, 8, 8, 1), (cell, row, _) => cell.DrawText(row.Account.Role, cell.DefaultStyle) },
        { new("SIGN-IN", 11, 11, 11, 1), (cell, row, _) => cell.DrawText(FormatSignIn(row.Account), cell.MutedStyle) },
        { new("2FA", 3, 3, 3, 3), (cell, row, _) => cell.DrawText(AccountEntry.FormatTwoFactor(row.Account), cell.MutedStyle) },
        { new("EXPIRES", 12, 16, 16, 4), (cell, row, state) => cell.DrawText(FormatExpiration(row, state), cell.MutedStyle) },
        { new("SCOPE", 10, 40, 400, 2), (cell, row, _) => cell.DrawText(AccountEntry.FormatScope(row.Account.Scope), cell.MutedStyle) },
    };

    protected override string EmptyText => "a user can sign in to the web UI";

    protected override Row CreateRow(ConfigItem item) => new(item);

    protected override IEnumerable<(string Label, string Text)> GetDetails(Row row, AppState state) =>
    [
        ("Role", row.Account.Role),
        ("Scope", AccountEntry.FormatScope(row.Account.Scope)),
        ("Expires", FormatExpiration(row, state)),
        ("Two-factor", DescribeTwoFactor(row.Account)),
    ];

    protected override IEnumerable<SeedRequest> GetOtherRequests(AppState state) =>
    [
        Poll(state, TwoFactorPolicy.Name, new ListConfig { Kind = TwoFactorPolicy.Kind }, response =>
        {
            if (response is ConfigList settings)
            {
                _twoFactorRole = TwoFactorPolicy.Read(settings);
            }
        }),
    ];

    private static string? FormatSignIn(AccountDto user) => user.Problem is null ? user.SignIn : "unconfirmed";

    private static string FormatExpiration(Row row, AppState state) => row.Account.Expires is { } expires
        ? TimeZoneInfo.ConvertTime(expires, state.Clock.Zone).ToString("yyyy-MM-dd HH:mm", CultureInfo.InvariantCulture)
        : "never";

    private static void CreateLink(AppState state, Row row) => UserForm.SendInvitation(
        state, new InviteUser { Name = row.Name }, error => state.Form ??= new MessageForm("Sign-in link", error));

    private string DescribeTwoFactor(AccountDto user) =>
        (user.TwoFactor, TwoFactorPolicy.Applies(_twoFactorRole ?? TwoFactorPolicy.None, user.Role)) switch
        {
            (null, _) => "managed by the identity provider",
            (true, true) => "on, required for the role",
            (false, true) => "off, must be set up at the next sign-in",
            _ => AccountEntry.FormatTwoFactor(user),
        };

    private bool Exists(string name) => Entries.Any(row => row.Name.Equals(name, StringComparison.OrdinalIgnoreCase));

    internal sealed class Row(ConfigItem item) : LoadedEntry(item)
    {
        public AccountDto Account { get; } = AccountEntry.Read(item, isToken: false);
    }
}
