using ClusterMonitor.Seed.Alerting;
using ClusterMonitor.Seed.Alerting.Alerts.State;

namespace ClusterMonitor.Seed.Api.Scopes;

/// <summary>The scope rules for requests about alerts and mutes.</summary>
internal static class AlertScopeRules
{
    public static Task<IMessage> ApplyAsync(AlertsPull pull, ScopeContext context) =>
        context.SendAsync<AlertsFrame>(new AlertsPull(pull) { Scope = context.Resolved }, context.Responses.Filter);

    public static Task<IMessage> ApplyAsync(AlertsQuery query, ScopeContext context) =>
        context.SendAsync<AlertsResponse>(new AlertsQuery(query) { Scope = context.Resolved }, context.Responses.Filter);

    /// <summary>Acknowledges a visible alert, or the visible alerts of a group.</summary>
    public static async Task<IMessage> ApplyAsync(AckAlert ack, ScopeContext context)
    {
        var query = new AlertsQuery { ToMs = long.MaxValue, FromMs = long.MaxValue, Limit = int.MaxValue, Scope = context.Resolved };
        var response = await context.SendAsync(query).ConfigureAwait(false);
        if (response is not AlertsResponse { Alerts: var openAlerts })
        {
            return response;
        }

        var target = AcknowledgmentTarget.Parse(ack.Id);
        var members = openAlerts.Where(a => a.GroupIds.Contains(target.GroupId));
        var group = target.Select(members, a => ack.Undo || a.Notified.Count > 0);
        if (group.Count == 0)
        {
            return await WithAlertAsync(ack.Id, context, () => AcknowledgeAsync(ack.Id)).ConfigureAwait(false);
        }

        group.RemoveAll(a => ack.Undo && a.Acknowledged is null);
        var results = await Task.WhenAll(group.Select(a => AcknowledgeAsync(a.Id))).ConfigureAwait(false);
        return results switch
        {
            [] => new QueryRefused { Text = $"{ack.Id} is not acknowledged" },
            [var single] => single,
            _ => results.FirstOrDefault(r => r is QueryRefused)
                ?? new CommandSucceeded { Text = $"{(ack.Undo ? "Unacknowledged" : "Acknowledged")} {results.Length} alerts" },
        };

        // Redact the response because it includes the alert text.
        Task<IMessage> AcknowledgeAsync(string id) => context.SendAsync<CommandSucceeded>(
            new AckAlert(ack) { Id = id }, done => new CommandSucceeded(done) { Text = ReasonRedactor.Redact(done.Text, context.Matcher) });
    }

    /// <summary>Allows muting by alert ID only, because matchers could also match future alerts outside the scope.</summary>
    public static Task<IMessage> ApplyAsync(SetMute mute, ScopeContext context) =>
        mute is { AlertId.Length: > 0, Rule: "", Node: "", Labels.Count: 0 }
            ? WithAlertAsync(mute.AlertId, context, () => context.SendAsync(mute))
            : ScopeContext.RejectAsync(QueryRefusal.NotAuthorized, "a user or token with a scope can mute alerts only by alert ID");

    public static async Task<IMessage> ApplyAsync(EndMute end, ScopeContext context) =>
        await context.SendAsync(new AlertsPull { Scope = context.Resolved }).ConfigureAwait(false) switch
        {
            AlertsFrame frame when frame.Mutes.FirstOrDefault(s => s.Id == end.Id || s.AlertId == end.Id) is { } mute
                && end.Id.Length > 0 => await context.SendAsync(new EndMute(end) { Id = mute.Id, Scope = context.Resolved })
                    .ConfigureAwait(false),
            AlertsFrame frame when end.Id.Length > 0 && frame.Alerts.Any(alert => alert.Id == end.Id) =>
                await context.SendAsync(new EndMute(end) { Scope = context.Resolved }).ConfigureAwait(false),
            AlertsFrame => new QueryRefused { Reason = QueryRefusal.NotFound, Text = $"mute \"{end.Id}\" not found" },
            var error => error,
        };

    /// <summary>Calls the handler if the alert is in scope. Out-of-scope alerts are reported as not found.</summary>
    public static async Task<IMessage> WithAlertAsync(string id, ScopeContext context, Func<Task<IMessage>> handler) =>
        await context.SendAsync(new AlertsQuery { Id = id, Scope = context.Resolved }).ConfigureAwait(false) switch
        {
            AlertsResponse answer when answer.Alerts.Any(a => a.Id == id || a.MergedIds.Contains(id)) =>
                await handler().ConfigureAwait(false),
            AlertsResponse => new QueryRefused { Reason = QueryRefusal.NotFound, Text = $"alert \"{id}\" not found" },
            var error => error,
        };
}
