using ClusterMonitor.Seed.ControlPlane.Audit;
using ClusterMonitor.Seed.ControlPlane.Auth;
using ClusterMonitor.Seed.ControlPlane.Store;

namespace ClusterMonitor.Seed.Api;

/// <summary>Completes the audit event of a command with what only its response contains.</summary>
internal static class CommandOutcomes
{
    /// <summary>Returns no events for a command that saved what was already stored.</summary>
    /// <param name="item">The entry that the command has stored, including the keys that are hidden from a scoped caller.</param>
    public static List<AuditEvent> Describe(
        AuditEvent auditEvent, IMessage request, IMessage response, ConfigItem? item, Func<string, IConfigKind?> findKind) =>
        response switch
        {
            ConfigResult { IsUnchanged: true } or CommandSucceeded { IsUnchanged: true } => [],
            ImportReport { Entries.Count: > 0 } report when report.Entries.All(entry => entry.Change == "unchanged") => [],
            ConfigApplyResult result =>
            [
                .. result.Changes.Select(change => TakeEvent(auditEvent, request, change, findKind)),
                .. SelectAuditedErrors(request, result).Select(error => DescribeFailure(auditEvent, error, findKind)),
            ],
            _ => [Complete(auditEvent, request, response, item)],
        };

    private static bool IsAdminOnly(IConfigKind? kind) => kind?.ReadPermission.HasFlag(Permission.Administer) == true;

    /// <summary>A check that does not exist is not an attempted change. A rejected file is one.</summary>
    private static IEnumerable<ConfigApplyError> SelectAuditedErrors(IMessage request, ConfigApplyResult result) =>
        request is ChangeChecks ? result.Errors.Where(error => error.Refusal.Reason != QueryRefusal.NotFound) : result.Errors.Take(1);

    private static AuditEvent DescribeFailure(AuditEvent auditEvent, ConfigApplyError error, Func<string, IConfigKind?> findKind) =>
        auditEvent with
        {
            Target = $"{error.Kind}/{error.Name}".TrimEnd('/'),
            Outcome = error.Refusal.Reason == QueryRefusal.NotAuthorized ? AuditOutcome.Denied : AuditOutcome.Failed,
            Error = error.Refusal.Text,
            IsAdminOnly = IsAdminOnly(findKind(error.Kind)),
        };

    /// <summary>Removes the detail from the change, because a scoped caller must not see all of it.</summary>
    private static AuditEvent TakeEvent(AuditEvent auditEvent, IMessage request, AppliedChange change, Func<string, IConfigKind?> findKind)
    {
        var detail = change.AuditDetail;
        change.AuditDetail = "";
        return auditEvent with
        {
            Action = request switch
            {
                ChangeChecks { Action: CheckAction.Pause } => "config.pause",
                ChangeChecks { Action: CheckAction.Resume } => "config.resume",
                _ => change.Type == AppliedChangeType.Deleted ? "config.delete" : "config.set",
            },
            Target = $"{change.Kind}/{change.Name}",
            Detail = detail,
            IsAdminOnly = IsAdminOnly(findKind(change.Kind)),
        };
    }

    private static AuditEvent Complete(AuditEvent auditEvent, IMessage request, IMessage response, ConfigItem? item)
    {
        // Audit the stored body, because the request body may contain secrets.
        if (request is PutConfig && item is not null)
        {
            auditEvent = auditEvent with { Detail = item.Body };
        }

        if (request is PutConfig && response is ConfigResult { IsToggled: true, Item: { } toggled })
        {
            var isEnabled = HoconReader.Read(toggled.Body, toggled.Name).IsEnabled();
            auditEvent = auditEvent with { Action = isEnabled ? "config.resume" : "config.pause" };
        }

        if (response is ImportReport report)
        {
            auditEvent = auditEvent with { Detail = CommandDescriptions.AddImportedEntries(auditEvent.Detail, report) };
        }

        if (response is CommandSucceeded done && done.Node.Length + done.Check.Length > 0)
        {
            auditEvent = auditEvent with { Node = done.Node, Check = done.Check };
        }

        // The request contains only the ID of the plan.
        if (response is Rollout rollout)
        {
            auditEvent = auditEvent with { Target = rollout.Summary };
        }

        return auditEvent;
    }
}
