using Google.Protobuf;

namespace ClusterMonitor.Tui.Forms.Config;

/// <summary>A form that submits one configuration change. Closes on success. On failure, shows the error and preserves the input.</summary>
internal abstract class ConfigChangeForm : Form
{
    private bool _isWaiting;

    /// <summary>Gets or sets the warnings that the user has seen before saving, which are not repeated afterward.</summary>
    protected IReadOnlyList<string> AcceptedWarnings { get; set; } = [];

    /// <param name="conflictText">The error to show if the precondition fails, or null to show the seed's error.</param>
    protected void SendChange(AppState state, IMessage request, string successText, string? conflictText)
    {
        // Ignore duplicate submissions, because a second request with the same revision would conflict with the first.
        if (_isWaiting)
        {
            return;
        }

        _isWaiting = true;
        Message = new FormMessage("waiting for a response from the seed");
        state.Send(state.WithUser(request), response =>
        {
            _isWaiting = false;
            var text = response switch
            {
                ConfigResult result => string.Join("\nWarning: ", result.Warnings.Prepend(successText)),
                CommandSucceeded done => done.Text,
                QueryRefused { Reason: QueryRefusal.PreconditionFailed } when conflictText is not null => conflictText,
                QueryRefused refused => refused.Text,
                _ => AppState.UnknownOutcomeMessage,
            };
            var succeeded = response is ConfigResult or CommandSucceeded;
            Message = new FormMessage(text, succeeded);
            if (state.Form != this)
            {
                state.Notice = (text.Replace('\n', ' '), succeeded);
            }
            else if (response is QueryRefused rejection)
            {
                OnRejected(state, rejection);
            }
            else if (succeeded)
            {
                var warnings = ((response as ConfigResult)?.Warnings ?? []).Concat(GetWarnings(state)).Except(AcceptedWarnings).ToList();
                state.Form = warnings.Count > 0 ? new MessageForm(Title, string.Join("\nWarning: ", warnings.Prepend(successText))) : null;
                state.Notice = (response is CommandSucceeded ? text : successText, true);
                if (request is PutConfig { Precondition.IfNoneMatch.Count: > 0 } added)
                {
                    state.View.OnEntryAdded(state, added.Kind, added.Name);
                }
            }
        });
    }

    /// <summary>Called after the seed has rejected the change and the form shows its message.</summary>
    protected virtual void OnRejected(AppState state, QueryRefused rejection)
    {
    }

    /// <summary>Returns the warnings to show after the change is saved, in addition to those of the seed.</summary>
    protected virtual IEnumerable<string> GetWarnings(AppState state) => [];
}
