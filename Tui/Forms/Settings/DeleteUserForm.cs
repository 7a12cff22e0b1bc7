using ClusterMonitor.Tui.Forms.Config;

namespace ClusterMonitor.Tui.Forms.Settings;

/// <summary>Asks for confirmation before deleting a user, and offers to revoke the API tokens that the user created.</summary>
internal sealed class DeleteUserForm : ConfigChangeForm
{
    private readonly ConfigItem _user;
    private readonly Queue<string> _tokensToRevoke;
    private readonly int _tokenCount;
    private bool _isRevoking;

    private DeleteUserForm(ConfigItem user, List<string> tokens)
    {
        _user = user;
        _tokensToRevoke = new Queue<string>(tokens);
        _tokenCount = tokens.Count;
        Message = new FormMessage(
            $"{user.Name} created {Quantity.FormatCount(tokens.Count, "API token")}: {string.Join(", ", tokens)}.\n"
                + "Delete the user and revoke the tokens (y), keep the tokens (k), or cancel (n)?");

        // Cancel comes first so that pressing Enter does not delete by accident.
        Actions =
        [
            new FormAction("Cancel", state => state.Form = null) { ShortcutKeys = "nN" },
            new FormAction("Delete and revoke", RevokeNext) { ShortcutKeys = "yY" },
            new FormAction("Delete only", state => DeleteUser(state, $"Deleted user {user.Name}")) { ShortcutKeys = "kK" },
        ];
    }

    public override string Title => "Delete user";

    public override IReadOnlyList<FormField> Fields => [];

    public override IReadOnlyList<FormAction> Actions { get; }

    public static void Open(AppState state, string name) => state.Send(new ListConfig { Kind = AccountEntry.TokensKind }, response =>
    {
        if (response is not ConfigList list)
        {
            state.Notice = (EntryActions.GetError(response), false);
            return;
        }

        var tokens = AccountEntry.FindTokensCreatedBy(list, name);
        ConfigEditor.Load(
            state,
            SettingsKinds.Users,
            name,
            user => tokens.Count > 0 ? new DeleteUserForm(user, tokens) : new DeleteEntryForm(SettingsKinds.Users, user));
    });

    private void RevokeNext(AppState state)
    {
        if (_isRevoking)
        {
            return;
        }

        if (!_tokensToRevoke.TryPeek(out var token))
        {
            DeleteUser(state, $"Deleted user {_user.Name} and revoked {Quantity.FormatCount(_tokenCount, "token")}");
            return;
        }

        _isRevoking = true;
        state.Send(state.WithUser(new DeleteConfig { Kind = AccountEntry.TokensKind, Name = token }), response =>
        {
            _isRevoking = false;
            if (response is ConfigResult or QueryRefused { Reason: QueryRefusal.NotFound })
            {
                _tokensToRevoke.Dequeue();
                RevokeNext(state);
                return;
            }

            var error = $"{token}: {EntryActions.GetError(response)}";
            Message = new FormMessage(error, false);
            state.Notice = (error, false);
        });
    }

    private void DeleteUser(AppState state, string successText) => SendChange(
        state,
        EntryActions.CreateDeleteRequest(SettingsKinds.Users, _user),
        successText,
        $"Someone else has changed or deleted {_user.Name}. Cancel and review the change first.");
}
