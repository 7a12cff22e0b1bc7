namespace ClusterMonitor.Tui.Forms;

/// <summary>Lists the active join tokens and revokes the selected one.</summary>
internal sealed class TokenListForm : Form
{
    private const string FormTitle = "Join tokens";
    private const int MaxListed = 10;

    private TokenListForm(List<JoinTokenInfo> tokens)
    {
        var labels = tokens.Select(token => $"{token.Id} {token.NamePattern}").ToList();
        var selection = new FormField("Token", labels[0], "Space selects the next token") { Options = [.. labels] };
        Fields = [selection];
        Actions = [new FormAction("Revoke", state => ConfirmRevocation(state, selection.Text.Split(' ')[0]))];
        var lines = tokens.Take(MaxListed).Select(Describe).ToList();
        if (tokens.Count > MaxListed)
        {
            lines.Add($"and {tokens.Count - MaxListed} more");
        }

        Message = new FormMessage(string.Join('\n', lines));
    }

    public override string Title => FormTitle;

    public override IReadOnlyList<FormField> Fields { get; }

    public override IReadOnlyList<FormAction> Actions { get; }

    public static void Open(AppState state)
    {
        var opener = state.Form;
        state.Send(new ListJoinTokens(), response =>
        {
            if (state.Form == opener)
            {
                state.Form = Create(response);
            }
        });
    }

    private static Form Create(object response)
    {
        if (response is not JoinTokenList list)
        {
            return new MessageForm(FormTitle, (response as QueryRefused)?.Text ?? "The seed did not respond.");
        }

        var active = list.Items.Where(token => token.State == "active").OrderByDescending(token => token.Fleet).ToList();
        return active.Count > 0 ? new TokenListForm(active) : new MessageForm(FormTitle, "This seed has no active join tokens.");
    }

    private static string Describe(JoinTokenInfo token)
    {
        var dto = JoinTokenInfoDto.From(token);
        var expiry = dto.Expires is null ? "valid until revoked" : $"expires {TimestampFormat.Format(token.ExpiresMs)} UTC";
        return $"{dto.Id} {dto.FormatNames()}: {dto.FormatRole()}, {Quantity.FormatCount(dto.Used, "use")}, {expiry}";
    }

    private static void ConfirmRevocation(AppState state, string id) => state.Form = new ConfirmationForm(
        "Revoke join token",
        $"Revoke token {id}? Nodes that have already joined stay connected.",
        "Revoke",
        (current, report) => current.Send(current.WithUser(new RevokeJoinToken { Id = id }), response =>
        {
            if (response is CommandSucceeded)
            {
                report($"Revoked token {id}", true);
            }
            else
            {
                report((response as QueryRefused)?.Text ?? AppState.UnknownOutcomeMessage, false);
            }
        }));
}
