using ClusterMonitor.Tui.Forms.Settings;

namespace ClusterMonitor.Tui.Forms;

/// <summary>Shows the URL of a push check, and replaces it on request.</summary>
internal sealed class PushUrlForm : Form
{
    private readonly string _name;
    private bool _isConfirming;

    public PushUrlForm(AppState state, string name)
    {
        _name = name;
        Actions = [new FormAction("Close", state => state.Form = null), new FormAction("Replace URL", Replace)];
        Load(state, replace: false);
    }

    public override string Title => $"Push URL of {_name}";

    public override IReadOnlyList<FormField> Fields => [];

    public override IReadOnlyList<FormAction> Actions { get; }

    /// <summary>Returns the command that reports a run. With a pin, curl verifies the public key instead of the issuer.</summary>
    public static string FormatCommand(PushUrl push)
    {
        var pinOptions = push.PublicKeyPin.Length > 0 ? $"-k --pinnedpubkey {push.PublicKeyPin} " : "";
        return $"curl -fsS --retry 3 {pinOptions}{ShellQuoting.QuoteIfNeeded(push.Url)}";
    }

    /// <summary>Returns a hint if the URL is unreachable from other hosts; otherwise, null.</summary>
    public static string? GetHint(string url) => Uri.TryCreate(url, UriKind.Absolute, out var uri) && uri.IsLoopback
        ? "This URL works only on the seed's host. For jobs on other hosts, enable remote access to the web UI and set "
            + "monitor.seed.web.address"
        : null;

    private static string Describe(PushUrl push) => push.PublicKeyPin.Length > 0 ? FormatCommand(push) : push.Url;

    private void Replace(AppState state)
    {
        _isConfirming = !_isConfirming;
        if (_isConfirming)
        {
            Message = new FormMessage("The current URL will stop working. Select Replace URL again to confirm.", false);
        }
        else
        {
            Load(state, replace: true);
        }
    }

    private void Load(AppState state, bool replace)
    {
        Message = new FormMessage("waiting for a response from the seed");
        state.Send(new PushUrlQuery { Check = _name, Replace = replace }, response => Message = response is PushUrl push
            ? new FormMessage($"Call this secret URL after each run:\n\n{Describe(push)}\n\nYou can append /start, /fail or /EXIT-CODE."
                + (GetHint(push.Url) is { } hint ? $"\n{hint}." : ""))
            : new FormMessage(EntryActions.GetError(response), false));
    }
}
