using System.Security.Cryptography;

namespace ClusterMonitor.Seed.ControlPlane.Audit;

/// <summary>
/// Converts alerts journal entries to audit entries. IDs are derived from the content to prevent duplicates when multiple seeds import the
/// same entry.
/// </summary>
internal static class JournalAuditMapper
{
    /// <summary>The credential of imported entries. The journal does not record how a user was authenticated.</summary>
    public const string Credential = "journal";

    /// <summary>Maps an acknowledgment, a mute or the start of an action.</summary>
    /// <param name="alert">The alert that the entry refers to, or null if it is unknown.</param>
    public static AuditEntry MapCommand(OperatorEvent entry, AlertInfo? alert)
    {
        var attribution = entry.Attribution;
        if (entry.Action is { } action)
        {
            return CreateEntry(
                DescribeAction("action.start", action, attribution.Reason), attribution.User, attribution.TimeMs, $"start {action.Id}");
        }

        // Infer the type from the text, because the journal has no type field. The wording varies by release.
        var name = entry.Description.Split(' ') switch
        {
            ["acknowledged", ..] => "alert.acknowledge",
            ["silenced" or "muted", ..] => "silence.create",
            [_, "silence", ..] or ["unmuted", ..] => "silence.expire",
            _ => "alert.unacknowledge",
        };
        var (node, check) = alert is null ? ("", "") : AlertTargets.GetNames(alert);
        var detail = attribution.Reason.Length > 0 ? $"{entry.Description}: {attribution.Reason}" : entry.Description;
        var auditEvent = new AuditEvent(name, entry.AlertId, detail) { Node = node, Check = check };
        return CreateEntry(auditEvent, attribution.User, attribution.TimeMs,
            $"{name} {attribution.TimeMs} {attribution.User} {entry.AlertId} {attribution.Reason}");
    }

    /// <summary>Maps the result of an action that has ended.</summary>
    public static AuditEntry MapResult(ActionRecord action)
    {
        var auditEvent = action.ExitCode == 0
            ? DescribeAction("action.complete", action, action.Outcome)
            : DescribeAction("action.complete", action, $"exit code {action.ExitCode}") with
            {
                Outcome = AuditOutcome.Failed,
                Error = action.Outcome,
            };
        return CreateEntry(auditEvent, action.Attribution.User, action.EndedMs, $"result {action.Id}");
    }

    private static AuditEvent DescribeAction(string name, ActionRecord action, string detail) =>
        new(name, $"{action.Verb} {action.Target}", detail) { Node = action.Node };

    private static AuditEntry CreateEntry(AuditEvent auditEvent, string user, long timeMs, string key)
    {
        var entry = auditEvent.ToEntry(user, Credential, DateTimeOffset.FromUnixTimeMilliseconds(timeMs));
        entry.Id = Convert.ToHexStringLower(SHA256.HashData(Encoding.UTF8.GetBytes(key)), 0, 16);
        return entry;
    }
}
