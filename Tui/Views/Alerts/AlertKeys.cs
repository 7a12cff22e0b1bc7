using ClusterMonitor.Tui.Views.Actions;

namespace ClusterMonitor.Tui.Views.Alerts;

/// <summary>The keys that alerts and problems share. The footer offers a key only if it applies to the selection.</summary>
/// <param name="getTargets">Returns the alerts of the marked rows, or of the highlighted row if none is marked.</param>
/// <param name="countOmitted">Returns the number of further alerts in those rows, whose IDs are unknown.</param>
internal sealed class AlertKeys(Func<AppState, IEnumerable<AlertInfo>> getTargets, Func<int>? countOmitted = null)
{
    // For check alerts, the node ID consists of this prefix and the check name.
    private const string CheckIdPrefix = "service:";

    public KeyboardShortcut Acknowledge => new('a', "acknowledge", 2, state => ToggleAcknowledgment(state, includeGroup: false))
    {
        RequiresOperator = true,
        ShortLabel = "ack",
        IsVisible = HasActiveTarget,
    };

    public KeyboardShortcut AcknowledgeGroup =>
        new(KeyboardShortcut.PaletteOnly, "ack group", 8, state => ToggleAcknowledgment(state, includeGroup: true))
        {
            RequiresOperator = true,
            IsVisible = HasActiveTarget,
        };

    public KeyboardShortcut Mute => new('m', "mute", 2, BeginMute) { RequiresOperator = true, IsVisible = HasActiveTarget };

    public KeyboardShortcut Unmute => new('u', "unmute", 2, EndMutes)
    {
        RequiresOperator = true,
        IsVisible = state => getTargets(state).Any(static alert => alert.MuteId.Length > 0),
    };

    /// <summary>Returns the check that an alert is about, or null. The metrics of a check belong to the node that runs it.</summary>
    public static string? GetCheckName(AlertInfo alert)
    {
        if (alert.NodeId.StartsWith(CheckIdPrefix, StringComparison.Ordinal))
        {
            return alert.NodeId[CheckIdPrefix.Length..];
        }

        return alert.Metric.StartsWith("check.", StringComparison.Ordinal) ? alert.Attributes.GetValueOrDefault("check") : null;
    }

    /// <summary>Creates the keys that run an action and show a log. They need an agent that is connected.</summary>
    public static KeyboardShortcut[] CreateActionKeys(Func<AppState, ActionTarget?> getTarget)
    {
        return
        [
            ActionKeys.CreateActionKey(GetTargetOrExplain, 3) with { IsVisible = IsAvailable },
            ActionKeys.CreateLogKey(GetTargetOrExplain, 8) with { IsVisible = IsAvailable },
        ];

        bool IsAvailable(AppState state) =>
            state.LiveFleet.Find(state.View.GetSelectedNodeId(state)) is { IsReporting: true, Identity.IsDevice: false }
            && getTarget(state) is not null;

        ActionTarget? GetTargetOrExplain(AppState state)
        {
            var target = getTarget(state);
            if (target is null)
            {
                state.Notice = ("the selection does not belong to a single node", false);
            }

            return target;
        }
    }

    /// <summary>Captures the targets before prompting, because the selection can change while the user types.</summary>
    public void BeginMute(AppState state)
    {
        if (GetActiveTargets(state, "mute") is [_, ..] alerts)
        {
            var mutes = alerts.ConvertAll(alert => new SetMute { AlertId = alert.Id });
            MutePrompt.Show(state, Describe(alerts), mutes, FormatOmittedWarning("skipped"));
        }
    }

    /// <summary>Sends one command at a time, and reports the first error or else the last result.</summary>
    public static void Send(AppState state, List<Google.Protobuf.IMessage> commands, string warning)
    {
        state.View.Keys.FindList(state)?.ClearMarks();
        string? error = null;
        var doneCount = 0;
        SendAt(0);

        void SendAt(int index) => state.SendCommand(commands[index], (text, succeeded) =>
        {
            if (succeeded)
            {
                doneCount++;
            }
            else
            {
                error ??= text;
            }

            var progress = commands.Count > 1 ? $"{doneCount} of {commands.Count} done: " : "";
            state.Notice = (warning + progress + (error ?? text), error is null && warning.Length == 0);
            if (index + 1 < commands.Count)
            {
                SendAt(index + 1);
            }
        });
    }

    private static string Describe(List<AlertInfo> alerts)
    {
        if (alerts is [var alert])
        {
            return AlertFormatter.FormatRuleAndSubject(alert);
        }

        var subject = $"{alerts.Count} alerts";
        var targets = alerts.Select(a => a.CheckTitle.Length > 0 ? a.CheckTitle : KubernetesObjects.GetName(a) ?? a.Node);
        return targets.Distinct().ToList() switch
        {
            var titles when titles.Contains("") => subject,
            [var title] => $"{subject} on {title}",
            var titles => $"{subject} on {titles[0]} and {titles.Count - 1} more",
        };
    }

    private static bool IsActive(AlertInfo alert) => alert is { State: not AlertState.Resolved, Id.Length: > 0 };

    private static IEnumerable<AlertInfo> GetGroupMembers(AppState state, List<AlertInfo> alerts)
    {
        var groupIds = alerts.Select(alert => alert.GroupId).Where(id => id.Length > 0).ToHashSet(StringComparer.Ordinal);
        return state.Alerts.Alerts.Where(alert => IsActive(alert) && groupIds.Contains(alert.GroupId));
    }

    private string FormatOmittedWarning(string outcome)
    {
        var count = countOmitted?.Invoke() ?? 0;
        return count == 0 ? "" : $"{Quantity.FormatCount(count, "more alert")} {outcome}; ";
    }

    private bool HasActiveTarget(AppState state) => getTargets(state).Any(IsActive);

    /// <summary>Acknowledges the alerts, or removes the acknowledgments if all of them have one.</summary>
    private void ToggleAcknowledgment(AppState state, bool includeGroup)
    {
        if (GetActiveTargets(state, "acknowledge") is [_, ..] alerts)
        {
            var undo = alerts.TrueForAll(alert => alert.Acknowledged is not null);

            // A group ID covers only the alerts that were included in a notification, so it is sent only if the list may be incomplete.
            var sendsGroupIds = includeGroup && state.Alerts.Omitted.Any(group => AlertListState.IsOpen(group.State));
            var ids = (includeGroup ? alerts.Concat(GetGroupMembers(state, alerts)) : alerts)
                .Where(alert => undo == (alert.Acknowledged is not null))
                .Select(alert => sendsGroupIds && alert.GroupId.Length > 0 ? alert.GroupId : alert.Id);
            var warning = FormatOmittedWarning(includeGroup ? "may be in other groups" : "skipped");
            Send(state, [.. ids.Distinct().Select(id => new AckAlert { Id = id, Undo = undo })], warning);
        }
    }

    private void EndMutes(AppState state)
    {
        var ids = getTargets(state).Select(alert => alert.MuteId).Where(id => id.Length > 0).Distinct().ToList();
        if (ids.Count == 0)
        {
            var isTruncated = state.Alerts.Omitted.Any(group => group.Muted);
            state.Notice = (isTruncated ? "the list is truncated; use :muted" : "the alert was not muted manually; see :muted", false);
            return;
        }

        Send(state, [.. ids.Select(id => new EndMute { Id = id })], FormatOmittedWarning("may still be muted"));
    }

    private List<AlertInfo> GetActiveTargets(AppState state, string operation)
    {
        var alerts = getTargets(state).ToList();
        var active = alerts.FindAll(IsActive);
        if (active.Count == 0)
        {
            var error = alerts switch
            {
                [] => $"there is no alert to {operation}",
                [{ State: AlertState.Resolved }, ..] => $"cannot {operation} a resolved alert",
                _ => $"cannot {operation} a pending alert",
            };
            state.Notice = (error, false);
        }

        return active;
    }
}
